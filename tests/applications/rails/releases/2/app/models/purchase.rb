class Purchase < ApplicationRecord
  belongs_to :customer
end
