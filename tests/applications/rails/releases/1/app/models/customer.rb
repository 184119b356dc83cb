class Customer < ApplicationRecord
  ATTRIBUTES = %w[channels fax id mail name].freeze

  alias_attribute :address, :mail
  has_many :orders
  before_create { self.fax = "555" }
end
