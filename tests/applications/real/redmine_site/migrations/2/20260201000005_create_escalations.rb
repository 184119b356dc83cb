class CreateEscalations < ActiveRecord::Migration[6.1]
  def change
    create_table :escalations do |table|
      table.references :issue, null: false, foreign_key: { on_delete: :cascade }
      table.timestamps
    end
  end
end
