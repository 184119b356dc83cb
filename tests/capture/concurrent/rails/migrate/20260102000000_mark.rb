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

  def join
    save(User.joins("LEFT JOIN users b ON b.id = -users.id").order(:id))
  end
  alias atomic_with_join join

  def expression
    mark(User, User.order(:id).pluck(:id, Arel.sql("lower(name)")))
  end
  alias atomic_with_expression expression

  def atomic_with_commit
    save { execute "COMMIT" }
  end

  def atomic_in_two_passes
    User.find_each { |user| user.update_columns(name: "#{user.name}!") }
    execute "COMMIT"
    save
  end

  def atomic_reading_elsewhere
    User.first
    mark(User, other.order(:id).pluck(:id, :name))
  end

  def atomic_writing_elsewhere
    mark(other, User.order(:id).pluck(:id, :name))
  end

  def save_twice
    save(User.order(:id).to_a * 2)
  end

  def read_twice
    stale = User.order(:id).to_a
    save(stale.take(1))
    User.all.load
    save(stale.drop(1))
  end

  def lock_each
    User.select(:id).find_each do |user|
      user.with_lock { user.update!(name: "#{user.name}!") }
      pause
    end
  end

  def bulk
    rows = execute("SELECT id, name FROM users ORDER BY id").map { |row| row.is_a?(Hash) ? row.values : row }
    [rows.take(1), rows.drop(1)].each do |batch|
      names = batch.map { |id, name| "WHEN #{id} THEN '#{name}!'" }
      execute "UPDATE users SET name = CASE id #{names.join(' ')} END WHERE id IN (#{batch.map(&:first).join(', ')})"
      pause
    end
  end

  def keys_only
    User.in_batches(of: 1, finish: User.maximum(:id)) do |batch|
      batch.update_all("name = concat(name, '!')")
      pause
    end
  end

  def filtered(scope = User)
    User.where(name: %w[a b c]).order(:id).ids.each do |id|
      scope.where(id: id).update_all(name: "x")
      pause
    end
  end

  def filtered_again
    filtered(User.where(name: %w[a b c]))
  end

  def filtered_by_null
    User.where(mail: nil).order(:id).ids.each do |id|
      User.where(id: id).update_all(mail: "x")
      pause
    end
  end

  def copy(source = :name)
    User.order(:id).pluck(:id, source).each do |id, name|
      User.where(id: id).update_all(mail: name)
      pause
    end
  end

  def copy_expression
    copy(Arel.sql("lower(name)"))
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

  # It pauses before its first UPDATE.
  def mark_late(rows)
    pause
    mark(User, rows)
  end

  def view
    mark_late(select_rows("SELECT id, name FROM user_names ORDER BY id"))
  end

  def atomic_view
    mark(User, select_rows("SELECT id, name FROM user_names ORDER BY id"))
  end

  def function
    mark_late(select_rows("SELECT 3, name_of(3)"))
  end

  def function_write
    name = User.find(3).name
    pause
    execute "SELECT set_name(3, '#{name}!')"
  end

  def returning
    mark_late(select_rows("UPDATE users SET mail = 'x' RETURNING id, name"))
  end

  def stale_after_lock
    stale = User.order(:id).to_a
    pause
    User.lock.load
    save(stale)
  end

  def driver_read
    mark_late(connection.raw_connection.query("SELECT id, name FROM users").map { |row| row.is_a?(Hash) ? row.values : row })
  end

  def driver_write
    name = User.find(3).name
    pause
    connection.raw_connection.query("UPDATE users SET name = '#{name}!' WHERE id = 3")
  end

  def join_filter
    mark_late(User.joins("JOIN users b ON b.id = users.id AND users.name = 'c'").ids)
  end

  def having
    mark_late(User.group(:id).having("max(name) = 'c'").ids)
  end

  def from_parent
    select_rows("SELECT id, title FROM teams ORDER BY id").each do |id, title|
      User.where(id: id).update_all(mail: title, label: title)
      pause
    end
  end
  alias atomic_from_parent from_parent

  def subquery
    select_rows("SELECT id, title FROM teams")
    pause
    User.where(id: 1..2).update_all("name = (SELECT title FROM teams WHERE id = 1)")
  end

  # It pauses between the runner's check of the last row and the UPDATE.
  def gap
    ActiveSupport::Notifications.subscribe("sql.active_record") { |*, event| pause if event[:sql].match?(/= 3\s+FOR /) }
    User.find_each { |user| user.update_columns(name: "#{user.name}!") }
  end
end
