# Each case appends "!" to the names, and pauses after its first UPDATE.
class Mark < ActiveRecord::Migration[6.1]
  CASE = ENV.fetch("CASE", "atomic")
  disable_ddl_transaction! unless CASE.start_with?("atomic")

  class User < ActiveRecord::Base; end

  class OtherUser < ActiveRecord::Base
    self.table_name = "users"
  end

  def up
    send(CASE)
  end

  def pause
    File.write("paused", "")
    sleep 0.02 while File.exist?("hold")
  end

  def save(users = User.find_each)
    users.each do |user|
      user.update!(name: "#{user.name}!", order: user.order.to_i + 1)
      yield if block_given?
      pause
    end
  end
  alias atomic save

  def mark(model, rows)
    rows.each do |id, name|
      model.where(id: id).update_all(name: "#{name}!")
      pause
    end
  end

  def other
    OtherUser.tap { |model| model.establish_connection(ENV.fetch("DATABASE_URL")) }
  end

  def atomic_upsert
    first, *rest = User.order(:id)
    User.upsert_all([{ id: first.id, name: "#{first.name}!" }])
    pause
    save(rest)
  end

  def atomic_with_commit
    save { execute "COMMIT" }
  end

  def atomic_after_insert
    User.create!(id: 4, name: "once")
    save
  end

  def atomic_writing_elsewhere
    mark(other, User.order(:id).pluck(:id, :name))
  end

  # Rails 8.2 sends this for a model with a generated column.
  def returning
    User.order(:id).pluck(:id, :name).each do |id, name|
      result = connection.exec_query("UPDATE users SET name = $1 WHERE id = $2 RETURNING users.id", "SQL", ["#{name}!", id])
      raise "#{result.rows} for #{id}" unless result.rows == [[id]]

      pause
    end
  end

  Intent = Struct.new(:binds, :affected_rows) { attr_accessor :processed_sql }

  # Makes `update` work as in Rails 8.2, past `exec_update`.
  module Intents
    def execute_intent(intent)
      intent.affected_rows = raw_connection.exec_params(intent.processed_sql, type_casted_binds(intent.binds)).cmd_tuples
    end

    def update(arel, *)
      intent = Intent.new
      intent.processed_sql, intent.binds = to_sql_and_binds(arel)
      execute_intent(intent)
      intent.affected_rows
    end
  end

  def intents
    connection.class.include(Intents) unless defined?(ActiveRecord::ConnectionAdapters::QueryIntent)
    save
  end

  def save_twice
    save(User.order(:id).to_a * 2)
  end

  def target_read_late
    count = User.count
    pause
    User.find(3).update!(name: count.to_s)
  end

  def one_by_one
    (1..4).each { |id| save(User.where(id: id)) }
  end

  def compared
    (1..3).each do |id|
      name = User.find(id).name
      mark(User.where(name: name), [[id, name]])
    end
  end

  def until_done
    save(User.where.not("name LIKE '%!'").order(:id)) while User.where.not("name LIKE '%!'").exists?
  end

  def bulk
    rows = execute("SELECT id, name FROM users ORDER BY id").map { |row| row.is_a?(Hash) ? row.values : row }
    [rows.take(1), rows.drop(1)].each do |batch|
      names = batch.map { |id, name| "WHEN #{id} THEN '#{name}!'" }
      execute "UPDATE users SET name = CASE id #{names.join(' ')} END WHERE id IN (#{batch.map(&:first).join(', ')})"
      pause
    end
  end

  def relative
    User.ids.each do |id|
      User.where(id: id).update_all("group_id = group_id + 1")
      pause
    end
  end

  def delete
    User.where.not(name: "a").find_each do |user|
      user.destroy!
      pause
    end
  end
  alias atomic_delete delete

  def upsert
    User.upsert_all(User.all.map { |user| user.slice(:id, :name) })
  end

  def view
    mark(User, select_rows("SELECT id, name FROM user_names ORDER BY id"))
  end

  def function_write
    name = User.find(3).name
    pause
    execute "SELECT set_name(3, '#{name}!')"
  end

  def driver_write
    name = User.find(3).name
    pause
    connection.raw_connection.query("UPDATE users SET name = '#{name}!' WHERE id = 3")
  end

  # It pauses between the runner's check of the last row and the UPDATE.
  def gap
    ActiveSupport::Notifications.subscribe("sql.active_record") { |*, event| pause if event[:sql].match?(/= 3\s+FOR /) }
    User.find_each { |user| user.update_columns(name: "#{user.name}!") }
  end
end
