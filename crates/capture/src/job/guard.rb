require_relative "statement"

# Keeps a migration from overwriting a client's write with values that it has read before. `mod.rs` says how.
module LockstepJob
  # Rails sets them to the current time.
  TIMESTAMPS = %w[updated_at updated_on].freeze

  # Leaves a message for `mod.rs`. No handler of the application may go on, or commit.
  def self.end_run(file, text)
    File.write(File.join(__dir__, file), text)
    exit!(1)
  end

  def self.mysql?(connection)
    connection.adapter_name.match?(/mysql|trilogy/i)
  end

  # Locks the rows that the migration reads from tables that it updates. Only for PostgreSQL: on MySQL, Rails opens no transaction.
  class ReadLocks
    # A query that may take no locking clause, or would lock other tables too.
    UNLOCKABLE = /\(.*\bfrom\b|;\s*\S|\b(distinct|except|for|group|intersect|join|union)\b/im

    def initialize(own)
      @own = own
      @locked = File.readlines(File.join(__dir__, "locked"), chomp: true, encoding: "UTF-8")
      @wholly_locked = []
      @unlockable = []
      @read = []
      @can_start_over = own.transaction_open? && own.adapter_name.start_with?("Post")
      @first_transaction = transaction if @can_start_over
    end

    # True if the rows that were read from this table have been locked ever since.
    def hold?(table)
      (@locked - @unlockable).include?(table) && transaction == @first_transaction
    end

    # The statement to send in the place of this one.
    def protect(connection, statement, overwritten)
      tables = statement.sources.to_h { |source| [Statement.bare(source.name), source.name] }
      unless connection.equal?(@own)
        # No rollback would undo a write.
        @can_start_over &&= statement.match?(/\A\s*(select|set|show)\b/i)
        @unlockable |= tables.keys
        return statement.text
      end
      start_over((overwritten & @read) - @locked)
      @read |= tables.keys
      lock(statement, tables.slice(*@locked))
    end

    private

    def start_over(tables)
      return if tables.empty?

      @can_start_over &&= transaction == @first_transaction
      LockstepJob.end_run("locked", (@locked + tables).join("\n")) if @can_start_over
    end

    def lock(statement, tables)
      return "#{statement.text.rstrip.chomp(';')}\nFOR NO KEY UPDATE" unless tables.empty? || statement.match?(UNLOCKABLE)

      (tables.keys - @wholly_locked).each do |table|
        @own.exec_query("SELECT count(*) FROM (SELECT 1 FROM #{tables[table]} FOR NO KEY UPDATE) AS locked_rows")
        @wholly_locked << table
      end
      statement.text
    end

    def transaction
      @own.exec_query("SELECT txid_current()").rows
    end
  end

  # Digests of the values that the migration has read from one table.
  class ReadValues
    # The quoted columns of the primary key. Empty if the table has none, or if its rows cannot be locked.
    attr_reader :key
    # Each column as a query has written it.
    attr_reader :names
    # Columns that were read in an expression, or without the key of their row.
    attr_accessor :untraced
    # Columns that the migration has written under locks, so that their digests may be outdated.
    attr_accessor :rewritten

    def initialize(connection, table)
      @key = connection.exec_query(key_query(connection, table)).rows.map { |name,| connection.quote_column_name(name) }
      @columns = @key.empty? ? [] : connection.exec_query("SELECT * FROM #{table} WHERE 1 = 0").columns.map(&:downcase)
      @filters = []
      @inferred = []
      @names = {}
      @selections = []
      @positions = {}
      @rows = {}
      @untraced = []
      @rewritten = []
    end

    # `filters` and `nulls` are those of `Statement#filters`.
    def note_selection(names, filters, nulls)
      selection = names.to_h { |name| [Statement.bare(name), name] }
      inferred = nulls.to_h { |name| [Statement.bare(name), name] }
      @filters |= filters & @columns
      @inferred |= inferred.keys - selection.keys
      @names.update(inferred, selection)
      @selections |= [selection.keys]
    end

    # The traced and the untraced columns on which a write depends. An unread column may be computed from any other.
    def at_risk(written, rechecked)
      key = @key.map { |name| Statement.bare(name) }
      traced, untraced = [@names.keys, @untraced].map { |read| overlap(written, read) }
      traced |= @names.keys - key if @selections.any? { |selection| (written - selection).any? }
      untraced |= @untraced - key if (written - (@names.keys - @inferred)).any?
      # A row may have ceased to match the query, unless the write has a condition on that column too.
      untraced |= overlap(written, @filters - @names.keys - key - rechecked)
      [traced, untraced]
    end

    # The first column whose current value makes the write of a row unsafe.
    def conflict(key, values, written)
      earlier = @positions.keys.zip(@rows.fetch(key.map(&:to_s).hash, [])).to_h.compact
      is_blind = (written - (earlier.keys - @inferred)).any?
      (is_blind ? values.keys & earlier.keys : written).find { |column| earlier[column] != values[column].hash }
    end

    # By default the first read counts: the migration may still hold that value.
    def add(key, values, replaces:)
      row = @rows[key.map(&:to_s).hash] ||= []
      values.each do |column, value|
        position = @positions[column] ||= @positions.size
        row[position] = value.hash if replaces || row[position].nil? || @rewritten.include?(column)
      end
    end

    private

    def overlap(written, read)
      return read if written.include?(Statement::ALL_COLUMNS)

      read.include?(Statement::ALL_COLUMNS) ? written : written & read
    end

    def key_query(connection, table)
      return <<~SQL unless LockstepJob.mysql?(connection)
        SELECT attname FROM pg_index JOIN pg_attribute ON attrelid = indrelid
        WHERE indrelid = to_regclass(#{connection.quote(table)}) AND indisprimary AND attnum = ANY (indkey)
      SQL

      of_table = "table_schema = database() AND table_name = #{connection.quote(table.split('.').last.delete('`'))}"
      <<~SQL
        SELECT column_name FROM information_schema.statistics WHERE #{of_table} AND index_name = 'PRIMARY'
        AND EXISTS (SELECT 1 FROM information_schema.tables WHERE #{of_table} AND engine = 'InnoDB')
      SQL
    end
  end

  # An UPDATE or a DELETE of columns that were read without a lasting lock.
  class CheckedUpdate
    KEYS_PER_QUERY = 200

    def initialize(connection, update, read, columns)
      @connection = connection
      @update = update
      @read = read
      @columns = columns - TIMESTAMPS
      @written = update.columns - TIMESTAMPS
    end

    def run
      transaction do
        rows = select(@update.condition)
        rows.each do |key, values|
          changed = @read.conflict(key, values, @written)
          LockstepJob.end_run("conflict", "#{Statement.bare(@update.table)}.#{changed}") if changed
        end
        yield.tap { remember(rows.keys) }
      end
    end

    private

    # The migration's own transaction if it has one, and otherwise a new one.
    def transaction
      return yield unless autocommits?

      @connection.execute("BEGIN")
      begin
        yield.tap { @connection.execute("COMMIT") }
      rescue StandardError
        @connection.execute("ROLLBACK")
        raise
      end
    end

    # Rails does not notice a BEGIN or a COMMIT that the migration sends itself.
    def autocommits?
      return @connection.raw_connection.transaction_status.zero? unless LockstepJob.mysql?(@connection)

      @connection.execute("SAVEPOINT lockstep_now")
      begin
        @connection.execute("RELEASE SAVEPOINT lockstep_now")
        false
      rescue ActiveRecord::StatementInvalid
        true
      end
    end

    # Locks rows, and returns their values by key.
    def select(condition)
      names = @read.key + @read.names.values_at(*@columns)
      lock = LockstepJob.mysql?(@connection) ? "FOR UPDATE" : "FOR NO KEY UPDATE"
      rows = @connection.exec_query("SELECT #{names.join(', ')} FROM #{@update.table} #{condition}\n#{lock}").rows
      rows.to_h { |row| [row.take(@read.key.size), @columns.zip(row.drop(@read.key.size)).to_h] }
    end

    # The migration's own write is no conflict for its next UPDATE.
    def remember(keys)
      keys.each_slice(KEYS_PER_QUERY) do |batch|
        of_rows = batch.map { |key| @read.key.zip(key).map { |name, value| "#{name} = #{literal(value)}" }.join(" AND ") }
        select("WHERE #{of_rows.join(' OR ')}").each { |key, values| @read.add(key, values.slice(*@written), replaces: true) }
      end
    end

    def literal(value)
      is_binary = value.is_a?(String) && value.encoding == Encoding::BINARY
      @connection.quote(is_binary ? ActiveModel::Type::Binary::Data.new(value) : value)
    end
  end

  # Every statement of the migration passes through it, on any connection.
  class Guard
    # The adapter's methods that take SQL. Some call others, depending on the version of Rails.
    METHODS = %i[select query execute exec_query exec_insert exec_insert_all exec_update exec_delete].freeze

    def self.install(own)
      guard = new(own)
      hooks = Module.new do
        METHODS.each do |name|
          define_method(name) do |sql, *rest, **options, &block|
            guard.once(self, sql, rest[1]) { |text| super(text, *rest, **options, &block) }
          end
        end
      end
      own.class.prepend(hooks)
      # A write to another kind of database must not be repeated either.
      ActiveSupport::Notifications.subscribe("sql.active_record") do |*, payload|
        guard.note(payload[:connection], payload[:sql]) unless payload[:connection].is_a?(own.class)
      end
    end

    def initialize(own)
      @locks = ReadLocks.new(own)
      @tables = {}
    end

    def note(connection, sql)
      @locks.protect(connection, Statement.new(sql, is_mysql: false), [])
    end

    # Nested calls, and the guard's own statements, pass unchanged.
    def once(connection, sql, binds, &send)
      return yield sql if Thread.current[:lockstep_guard]

      begin
        Thread.current[:lockstep_guard] = true
        statement = Statement.new(sql, is_mysql: LockstepJob.mysql?(connection))
        execute(connection, statement, binds, &send).tap { |result| watch(connection, statement, result) }
      ensure
        Thread.current[:lockstep_guard] = false
      end
    end

    private

    def execute(connection, statement, binds)
      tables, columns = statement.overwritten
      sql = @locks.protect(connection, statement, tables)
      @tables.slice(*tables).each do |table, read|
        traced, untraced = read.at_risk(columns - TIMESTAMPS, statement.filters.first)
        next if traced.empty? && untraced.empty?
        next read.rewritten |= columns if @locks.hold?(table)

        update = statement.update { |index| literal(connection, binds[index]) }
        LockstepJob.end_run("unchecked", "#{table}.#{(columns - TIMESTAMPS).min}") if untraced.any? || update.nil?
        return CheckedUpdate.new(connection, update, read, traced).run { yield sql }
      end
      yield sql
    end

    # The result is that of Rails or of a driver.
    def watch(connection, statement, result)
      return if statement.sources.empty?

      report = ->(headings, rows) { remember(statement, headings, rows) if rows.any? }
      statement.sources.each { |source| @tables[Statement.bare(source.name)] ||= ReadValues.new(connection, source.name) }
      case result.class.name
      when "ActiveRecord::Result" then report.call(result.columns, result.rows)
      when "PG::Result" then report.call(result.fields, result.values)
      when "Trilogy::Result" then report.call(result.fields, result.rows)
      when "Mysql2::Result"
        # The first pass decides whether its rows are arrays or hashes, so that pass must be the migration's.
        result.define_singleton_method(:each) do |*options, &block|
          rows = super(*options, &nil)
          report.call(fields.map(&:to_s), rows.map { |row| row.is_a?(Hash) ? row.values : row })
          block ? rows.each(&block) : rows
        end
      # Without headings, all columns count as untraced.
      else remember(statement, [], [])
      end
    end

    def remember(statement, headings, rows)
      plain, others = statement.selected(headings)
      filters, nulls = statement.filters
      inferred = nulls.to_h { |name| [Statement.bare(name), nil] }
      # A migration that reads a row again under a lock uses the new values.
      is_locking = statement.match?(/\bfor\s+(no\s+key\s+)?update\b/i)
      statement.sources.each do |source|
        read = @tables.fetch(Statement.bare(source.name))
        positions = plain.fetch(source, {}).transform_keys { |name| Statement.bare(name) }
        key = positions.values_at(*read.key.map { |name| Statement.bare(name) })
        read.untraced |= others
        next read.untraced |= positions.keys if key.empty? || !key.all?

        read.note_selection(plain[source].keys, filters, nulls)
        rows.each do |row|
          read.add(row.values_at(*key), inferred.merge(positions.transform_values { |at| row[at] }), replaces: is_locking)
        end
      end
    end

    def literal(connection, bind)
      connection.quote(bind.respond_to?(:value_for_database) ? bind.value_for_database : bind)
    end
  end
end
