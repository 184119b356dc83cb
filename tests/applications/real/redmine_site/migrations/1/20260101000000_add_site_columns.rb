class AddSiteColumns < ActiveRecord::Migration[6.1]
  def change
    # Redmine's code needs its own columns, so the next release renames and drops these.
    add_column :issues, :customer, :string
    add_column :issues, :fax, :string
  end
end
