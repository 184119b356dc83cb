class Customer < ApplicationRecord
  ATTRIBUTES = %w[channels email id name plan].freeze

  alias_attribute :address, :email
  has_many :orders, class_name: "Purchase"
  before_create { self.plan = "paid" }
end
