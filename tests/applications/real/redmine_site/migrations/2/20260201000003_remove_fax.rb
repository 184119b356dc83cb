class RemoveFax < ActiveRecord::Migration[6.1]
  def change
    remove_column :issues, :fax, :string
  end
end
