class WidenJournalKeys < ActiveRecord::Migration[6.1]
  def change
    change_column :journals, :id, :bigint
    change_column :journal_details, :journal_id, :bigint
  end
end
