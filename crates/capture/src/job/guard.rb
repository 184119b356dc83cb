require_relative "connection"

# Keeps a migration from overwriting a client's write. `mod.rs` says how.
module LockstepJob
  # Leaves a message for `mod.rs`. No handler of the application may go on, or commit.
  def self.end_run(file, text)
    File.write(File.join(__dir__, file), text)
    exit!(1)
  end

  def self.read_lines(file)
    File.readlines(File.join(__dir__, file), chomp: true, encoding: "UTF-8")
  end

  # A statement of the migration, on its way to the driver. `sender` sends a text with its binds in its place.
  Write = Struct.new(:connection, :statement, :binds, :sender) do
    # The rows that the statement is about to write.
    def matching(update, table, columns, lock_clause = "")
      clauses = statement.with_literals(update.clauses) do |index|
        connection.adapter.quote(binds[index].respond_to?(:value_for_database) ? binds[index].value_for_database : binds[index])
      end
      table.select(connection, columns, "FROM #{update.table} #{clauses}\n#{lock_clause}")
    end

    def send_unchanged
      sender.call(statement.text, binds)
    end

    # Leaves each column of `kept` unchanged in the rows that meet its condition.
    def send_changed(update, table, kept, restriction = nil)
      sender.call(statement.changed(update, kept.transform_keys { |column| table.quoted.fetch(column) }, restriction), binds)
    end
  end

  # Every statement of the migration passes through it, on any connection. It knows the columns that `mod.rs` has listed.
  class Guard
    # The adapter's methods that take SQL. Some call others, depending on the version of Rails.
    METHODS = %i[select query execute exec_query exec_insert exec_insert_all exec_update exec_delete].freeze
    DRIVERS = %w[PG::Connection Mysql2::Client Trilogy].freeze
    DRIVER_METHODS = /\A(a?sync_|send_)?(exec|query|prepare)(_params|_with_flags)?\z/
    # Stands for the count of written rows that Rails finds by itself.
    OWN_COUNT = -1
    # A loop that waits for a write which the guard leaves out would never end.
    REPEATS_MAX = 10

    def self.install(adapter, is_atomic:)
      own = Connection.new(adapter)
      guard = case ENV.fetch("LOCKSTEP_JOB_GUARD")
              when "on" then Comparison.new(own, is_atomic)
              when "catch_up" then CatchUp.new(own)
              else return
              end
      hooks = Module.new do
        METHODS.each do |name|
          define_method(name) do |sql, *rest, **options, &block|
            guard.once(Connection.new(self), sql, rest[1]) do |text, binds|
              rest[1] = binds if rest.size > 1
              super(text, *rest, **options, &block)
            end
          end
        end

        # Since Rails 8.2, models use none of those methods. A statement is an object, in which its result is left.
        define_method(:execute_intent) do |intent|
          count = guard.once(Connection.new(self), intent.processed_sql, intent.binds) do |text, binds|
            { :@processed_sql => text, :@binds => binds, :@type_casted_binds => nil }.each { |field| intent.instance_variable_set(*field) }
            super(intent)
            OWN_COUNT
          end
          intent.define_singleton_method(:affected_rows) { count } unless count == OWN_COUNT
        end
      end
      adapter.class.prepend(hooks)
      DRIVERS.filter_map(&:safe_constantize).each { |driver| watch_driver(driver, guard, own.mysql?) }
      # A write to another kind of database must not be repeated either.
      ActiveSupport::Notifications.subscribe("sql.active_record") do |*, payload|
        guard.note_direct(Statement.new(payload[:sql], is_mysql: false)) unless payload[:connection].is_a?(adapter.class)
      end
    end

    def self.watch_driver(driver, guard, is_mysql)
      hooks = Module.new do
        driver.instance_methods.grep(DRIVER_METHODS).each do |name|
          define_method(name) do |*arguments, &block|
            # PostgreSQL's `prepare` takes a name before the SQL.
            guard.note_direct(Statement.new(arguments.grep(String).last.to_s, is_mysql: is_mysql)) unless Thread.current[:lockstep_guard]
            super(*arguments, &block)
          end
          ruby2_keywords name
        end
      end
      driver.prepend(hooks)
    end

    def initialize(own)
      @own = own
      @catalog = Catalog.new(own)
      @tables = {}
      # By table and row, the values that the job has written itself.
      @written = Hash.new { |written, table| written[table] = {} }
      @repeats = Hash.new(0)
      @listed = Hash.new { |listed, table| listed[table] = [] }
      LockstepJob.read_lines("columns").each { |line| @listed[Statement.bare(line.rpartition(".").first)] << Statement.bare(line) }
    end

    # Nested calls, and the guard's own statements, pass unchanged. So does an object that a nested call turns into SQL.
    def once(connection, sql, binds, &sender)
      return yield sql, binds if Thread.current[:lockstep_guard] || !sql.is_a?(String)

      begin
        Thread.current[:lockstep_guard] = true
        pass_on(Write.new(connection, Statement.new(sql, is_mysql: connection.mysql?), binds, sender))
      ensure
        Thread.current[:lockstep_guard] = false
      end
    end

    private

    def table_named(connection, name)
      @tables[name] ||= Table.new(connection, name)
    end

    # Counts a statement whose write to these rows is left out.
    def endless?(statement, keys)
      keys.any? && (@repeats[[statement.text.scrub.gsub(/'[^']*'|\d+/, ""), *keys.sort].hash] += 1) > REPEATS_MAX
    end
  end

  # Lets the migration fill the NULLs of the listed columns, and write nothing else.
  class CatchUp < Guard
    # Of a statement that bypasses Rails.
    def note_direct(statement)
      LockstepJob.end_run("no_catch_up", "inserts rows") if statement.may_insert?
      LockstepJob.end_run("no_catch_up", "calls a stored routine") if @catalog.calls_writer?(statement)
      table = (statement.overwritten.first & @catalog.relations).first
      LockstepJob.end_run("no_catch_up", "writes #{table} in another way than by a plain UPDATE with a key") if table
    end

    private

    def pass_on(write)
      statement = write.statement
      update = statement.update
      table = update && table_named(write.connection, update.table)
      if !table || table.key.empty? || @catalog.calls_writer?(statement)
        note_direct(statement)
        return write.send_unchanged
      end

      name = Statement.bare(update.table)
      columns = @listed[name] & update.values.keys
      rows = write.matching(update, table, columns)
      LockstepJob.end_run("no_catch_up", "loops until it has changed other values of #{name}") if endless?(statement, rows.keys)
      keys = rows.filter_map { |key, row| key if @written[table.name].key?(key) || row.value?(nil.hash) }
      # Code that expects an empty column may compute a value that another row has. The other rows still get theirs.
      result = write.connection.skipping_duplicate { fill(write, update, table, columns, keys) }
      if update.returned
        result = write.sender.call("SELECT #{update.returned} FROM #{update.table} WHERE #{['1 = 0', *rows.keys].join(' OR ')}", [])
      end
      # Rails takes a count of 0 for a stale or missing row.
      result.is_a?(Integer) ? rows.size : result
    end

    # The migration may also replace its own values, such as a placeholder.
    def fill(write, update, table, columns, keys)
      written = @written[table.name]
      before = table.look_up(write.connection, columns, keys, write.connection.lock_clause)
      own = columns.to_h { |column| [column, before.keys.select { |key| before.dig(key, column) == written.dig(key, column) }] }
      is_open = own.to_h { |column, rows| [column, ["#{table.quoted[column]} IS NULL", *rows].join(" OR ")] }
      kept = update.values.keys.to_h { |column| [column, "NOT (#{is_open.fetch(column, '1 = 0')})"] }
      result = write.send_changed(update, table, kept, ["1 = 0", *is_open.values].join(" OR "))
      table.look_up(write.connection, columns, before.keys).each do |key, row|
        (written[key] ||= {}).update(row.select { |column, _| own[column].include?(key) || before.dig(key, column) == nil.hash })
      end
      result
    end
  end

  # Compares the values that a statement replaces with those at the job's start. The listed columns need no comparison.
  class Comparison < Guard
    # Rails sets them to the current time, so a client's value there is an older one.
    TIMESTAMPS = %w[updated_at updated_on].freeze

    def initialize(own, is_atomic)
      super(own)
      @snapshot = own.snapshot
      @has_inserted = false

      @locked = LockstepJob.read_lines("locked")
      own.run("begin_locked") if @locked.any?
      own.run("begin") if is_atomic
      @locked.sort.each { |table| own.run("lock", table) }
      @first_transaction = own.run("transaction") if is_atomic
      @can_start_over = is_atomic
    end

    # Of a statement that bypasses Rails.
    def note_direct(statement)
      tables, columns = statement.overwritten
      (tables & @catalog.relations).each do |table|
        (columns - @listed[table]).each { |column| LockstepJob.end_run("unchecked", "#{table}.#{column}") }
      end
      note(statement, is_own: false)
    end

    private

    def own?(connection)
      connection.adapter.equal?(@own.adapter)
    end

    def in_first_transaction?
      @first_transaction && @own.run("transaction") == @first_transaction
    end

    # Starts the job again with a lock on the table, if a rollback undoes all its writes.
    def give_up(connection, table, reason, column)
      is_lockable = own?(connection) && !@catalog.without_transactions.include?(Statement.bare(table.name))
      LockstepJob.end_run("locked", [*@locked, table.name].join("\n")) if is_lockable && @can_start_over && in_first_transaction?
      LockstepJob.end_run(reason, "#{Statement.bare(table.name)}.#{column}")
    end

    def note(statement, is_own:)
      LockstepJob.end_run("unchecked", "rows in a stored routine") if @catalog.hides_write?(statement)
      # A name may now mean another table.
      @tables.clear if statement.match?(/\A\s*use\b|\b(search_path|set_config)\b/i)
      inserts = statement.may_insert? || @catalog.calls_writer?(statement)
      @has_inserted ||= inserts
      @can_start_over = false if (inserts || statement.overwritten.first.any?) && (!is_own || @catalog.without_transactions.any?)
    end

    def pass_on(write)
      names, written = write.statement.overwritten
      table, columns = (names & @catalog.relations).filter_map { |name| to_check(write, name, written) }.first
      note(write.statement, is_own: own?(write.connection))
      table ? write.connection.transaction { send_checked(write, write.statement.update, table, columns) } : write.send_unchanged
    end

    # The table with its columns that need a comparison, if any do.
    def to_check(write, name, written)
      table = table_named(write.connection, write.statement.spelling(name))
      # A row with a new key looks like a new row.
      @has_inserted ||= table.key.keys.any? { |column| written.include?(Statement.bare(column)) }
      columns = written.include?(Statement::ALL_COLUMNS) && table.quoted.any? ? table.quoted.keys : written - TIMESTAMPS
      columns -= @listed[name] + write.statement.independent_of_reads
      return if columns.empty? || (@locked.include?(table.name) && in_first_transaction?)

      is_plain = write.statement.update && table.key.any? && (columns - table.quoted.keys).empty?
      give_up(write.connection, table, "unchecked", columns.min) unless @snapshot && is_plain
      [table, columns.sort]
    end

    # Ending the run rolls the write back.
    def send_checked(write, update, table, columns)
      connection = write.connection
      written = @written[table.name]
      before = write.matching(update, table, columns, connection.lock_clause)
      expected = table.look_up(@snapshot, columns, before.keys).to_h { |key, row| [key, row.merge(written.fetch(key, {}))] }

      # A client's new row counts as written after the job. Another connection may lead to another database.
      late = update.values.any? && !@has_inserted && own?(connection) ? before.keys - expected.keys : []
      give_up(connection, table, "conflict", columns.first) if endless?(write.statement, late)
      result = write.send_changed(update, table, late.any? ? columns.to_h { |column| [column, late.join(" OR ")] } : {})

      after = table.look_up(connection, columns, before.keys)
      before.keys.product(columns).reject { |cell| after.dig(*cell) == before.dig(*cell) }.each do |key, column|
        give_up(connection, table, "conflict", column) if expected.dig(key, column) != before.dig(key, column)
        (written[key] ||= {})[column] = after.dig(key, column)
      end
      result
    end
  end
end
