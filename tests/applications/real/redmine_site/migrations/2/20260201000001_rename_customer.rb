class RenameCustomer < ActiveRecord::Migration[6.1]
  def change
    rename_column :issues, :customer, :customer_reference
  end
end
