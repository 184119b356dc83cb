require_relative "statement"

# Keeps a migration from overwriting a client's write with values that it has read before. `mod.rs` says how.
module LockstepJob
  # Rails sets them to the current time.
  TIMESTAMPS = %w[updated_at updated_on].freeze
  QUERIES = File.read(File.join(__dir__, "catalog.sql")).split("-- name: ").to_h { |part| part.split("\n", 2) }
  # Stands for the tables behind a view, a routine or a statement that bypassed Rails.
  UNKNOWN_TABLES = "*".freeze

  # Leaves a message for `mod.rs`. No handler of the application may go on, or commit.
  def self.end_run(file, text)
    File.write(File.join(__dir__, file), text)
    exit!(1)
  end

  def self.mysql?(connection)
    connection.adapter_name.match?(/mysql|trilogy/i)
  end

  # Runs a query of `catalog.sql`.
  def self.look_up(connection, query, table = "")
    engine, name = mysql?(connection) ? ["mysql", table[/[^.]*\z/].delete("`")] : ["postgresql", table]
    connection.exec_query(QUERIES.fetch("#{engine} #{query}").gsub(":table") { connection.quote(name) }).rows
  end

  # The application's tables, views and routines.
  class Catalog
    WRITES = /\b(update|delete|merge|execute|call|replace(?!\s*\())\b/i
    UNUSUAL_READ = /\A\s*(call|execute|table|handler|copy\b.*\bto)\b|(\A\s*(declare|set|values)\b.*|;\s*)\bselect\b.*\bfrom\b/im

    attr_reader :relations

    def initialize(own)
      objects = LockstepJob.look_up(own, "objects")
      tables, @views, @routines = %w[table view routine].map { |wanted| objects.filter_map { |name, kind| name if kind == wanted } }
      @relations = tables | @views
      @writers = objects.filter_map { |name, _, body| name if body.match?(WRITES) || calls(body).any? }
    end

    def read_by(statement)
      sources = statement.sources.map { |source| Statement.bare(source.name) }
      calls_routine = (sources.any? || statement.match?(/\A[\s(]*(select|with|values)\b/i)) && calls(statement.code).any?
      is_hidden = (sources & @views).any? || calls_routine || statement.match?(UNUSUAL_READ)
      (@relations & sources) + (is_hidden ? [UNKNOWN_TABLES] : [])
    end

    # Names the code, if any, that may write the statement's values out of the guard's sight.
    def hidden_write(statement)
      return "rows in DO or EXECUTE" if statement.match?(/\A\s*(do|execute)\b/i)

      writer = (calls(statement.code) & @writers).min
      "rows in #{writer}()" if writer && statement.match?(Statement::LITERAL)
    end

    private

    def calls(code)
      @routines & code.scan(/(?<!\w)(#{Statement::NAME})\s*\(/o).map { |name,| Statement.bare(name) }
    end
  end

  # Locks the tables that the migration updates, or only the rows that it reads from them.
  # Only for PostgreSQL: on MySQL, Rails opens no transaction.
  class Locks
    # A query that may take no locking clause, or would lock other tables too.
    UNLOCKABLE = /\(.*\bfrom\b|;\s*\S|\b(distinct|except|for(?! update\z)|group|intersect|join|returning|union)\b/im

    attr_writer :can_start_over

    def initialize(own)
      @own = own
      @locked = File.readlines(File.join(__dir__, "locked"), chomp: true, encoding: "UTF-8")
      @need_table_lock = []
      @unlockable = []
      @can_start_over = own.transaction_open? && own.adapter_name.start_with?("Post")
      @locked.filter_map { |lock| lock[/\Atable (.*)/, 1] }.sort.each { |table| lock_table(table) }
      @first_transaction = transaction if @can_start_over
    end

    # True if locks have kept clients out since the reads. Starts the job again if that provides the locks.
    def cover?(connection, name, whole_table:)
      table = Statement.bare(name)
      return false if @unlockable.include?(table) || !@first_transaction || transaction != @first_transaction

      whole_table ||= @need_table_lock.include?(table)
      lock = whole_table ? "table #{LockstepJob.look_up(@own, 'full_name', name).dig(0, 0) || name}" : "rows #{table}"
      return true if @locked.include?(lock)

      LockstepJob.end_run("locked", (@locked | [lock, "rows #{table}"]).join("\n")) if @can_start_over && connection.equal?(@own)
      false
    end

    # The statement to send in the place of this one.
    def protect(connection, statement)
      return statement.text if statement.match?(/\A\s*select\s+count\(\*\)\s+from\s+\S+\z/i)

      tables = statement.sources.map { |source| Statement.bare(source.name) }
      if !connection.equal?(@own)
        # No rollback would undo a write.
        @can_start_over &&= statement.match?(/\A\s*(select|set|show)\b/i)
        @unlockable |= tables
      elsif statement.match?(UNLOCKABLE)
        @need_table_lock |= tables
      elsif tables.any? { |table| @locked.include?("rows #{table}") }
        return "#{statement.text.rstrip.chomp(';')}\nFOR NO KEY UPDATE"
      end
      statement.text
    end

    private

    # This mode admits foreign key checks. Without the row locks, a client's FOR UPDATE would lead to a deadlock.
    def lock_table(table)
      @own.exec_query("LOCK TABLE #{table} IN SHARE ROW EXCLUSIVE MODE")
      @own.exec_query("SELECT count(*) FROM (SELECT 1 FROM #{table} FOR NO KEY UPDATE) AS locked_rows")
    end

    def transaction
      @own.exec_query("SELECT txid_current()").rows
    end
  end

  # Digests of the values that the migration has read from one table.
  class ReadValues
    # Empty if the table has no primary key, or if its rows cannot be locked.
    attr_reader :key
    # For each column, its quoted name, and a test for the value that it would have if it were new.
    attr_reader :quoted, :is_unfilled
    # Columns by which a query has chosen its rows.
    attr_reader :filters
    # True once a query has returned more than keys.
    attr_reader :has_values

    def initialize(columns)
      @key = columns.filter_map { |name, is_key| Statement.bare(name) if is_key.to_i == 1 }
      @quoted = columns.to_h { |name,| [Statement.bare(name), name] }
      @is_unfilled = columns.to_h { |name, _, is_default| [Statement.bare(name), "(#{name} IS NULL OR #{is_default || '1 = 0'})"] }
      @filters = []
      @positions = {}
      @rows = {}
      @traced = []
      # Columns that were read in an expression, or without the key of their row.
      @untraced = []
    end

    def note_result(statement, source, headings, rows)
      plain, others = statement.selected(headings)
      positions = plain.fetch(source, {}).transform_keys { |name| Statement.bare(name) }
      nulls = statement.sources.one? ? statement.required("IS NULL") : []
      returned = plain.empty? && others.empty? ? statement.names_in(statement.code) : positions.keys | others
      # A table's name stands for its whole row.
      @has_values ||= (own(returned) - @key).any? || (others & [source.alias, Statement.bare(source.name)]).any?
      @untraced |= own(others)
      @filters |= (statement.filters - nulls) & @quoted.keys
      if @key.empty? || (@key - positions.keys).any?
        @untraced |= own(positions.keys)
        @has_values ||= nulls.any?
        return
      end
      @traced |= (nulls | positions.keys) & @quoted.keys
      rows.each do |row|
        values = nulls.to_h { |name| [name, nil] }.merge(positions.transform_values { |at| row[at] })
        add(values.values_at(*@key), values, replaces: false)
      end
    end

    def traced(written)
      overlap(written, @traced)
    end

    # A row may have ceased to match a filter, unless the write has a condition on that column too.
    def uncheckable(written, rechecked)
      overlap(written, @untraced | (@filters - @traced - @key - rechecked))
    end

    def get(key, column)
      @positions[column] && @rows.dig(key.map(&:to_s).hash, @positions[column])
    end

    # By default the first read counts: the migration may still hold that value.
    def add(key, values, replaces:)
      row = @rows[key.map(&:to_s).hash] ||= []
      values.each do |column, value|
        position = @positions[column] ||= @positions.size
        row[position] = value.hash if replaces || row[position].nil?
      end
    end

    private

    # The names that may be columns of this table.
    def own(names)
      @quoted.empty? ? names : names & [Statement::ALL_COLUMNS, *@quoted.keys]
    end

    def overlap(written, read)
      return read if written.include?(Statement::ALL_COLUMNS)

      read.include?(Statement::ALL_COLUMNS) ? written : written & read
    end
  end

  # The columns in which a statement could overwrite a client's write. The new values of `derived` may come from any earlier read.
  # Under locks, the digests are only kept current, because the migration may yet commit midway.
  Risk = Struct.new(:table, :columns, :derived, :is_locked)

  # An UPDATE or a DELETE that may depend on earlier reads.
  class CheckedUpdate
    KEYS_PER_QUERY = 200
    Cell = Struct.new(:key, :column, :value, :is_unfilled)

    def initialize(connection, update, read, risk)
      @connection = connection
      @update = update
      @read = read
      @risk = risk
    end

    def run
      transaction do
        cells = select(@update.condition)
        known, unread = cells.partition { |cell| @read.get(cell.key, cell.column) }
        compare(known, "conflict")
        result = yield
        remember(cells.map(&:key).uniq)
        # An unread value may be a client's, so the write must not have changed it. Ending the run rolls the write back.
        compare(unread.select { |cell| @risk.derived.include?(cell.column) && !cell.is_unfilled }, "unchecked")
        result
      end
    end

    private

    def compare(cells, failure)
      changed = cells.find { |cell| @read.get(cell.key, cell.column) != cell.value.hash }
      LockstepJob.end_run(failure, "#{@risk.table}.#{changed.column}") if changed && !@risk.is_locked
    end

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

    # Locks rows, and returns their cells.
    def select(condition)
      names = @read.quoted.values_at(*@read.key, *@risk.columns) + @read.is_unfilled.values_at(*@risk.columns)
      lock = LockstepJob.mysql?(@connection) ? "FOR UPDATE" : "FOR NO KEY UPDATE"
      rows = @connection.exec_query("SELECT #{names.join(', ')} FROM #{@update.table} #{condition}\n#{lock}").rows
      rows.flat_map do |row|
        @risk.columns.zip(row.drop(@read.key.size), row.last(@risk.columns.size)).map do |column, value, is_unfilled|
          Cell.new(row.take(@read.key.size), column, value, [true, 1].include?(is_unfilled))
        end
      end
    end

    # The migration's own write is no conflict for its next UPDATE.
    def remember(keys)
      keys.each_slice(KEYS_PER_QUERY) do |batch|
        of_rows = batch.map { |key| @read.key.zip(key).map { |name, value| "#{@read.quoted[name]} = #{literal(value)}" }.join(" AND ") }
        select("WHERE #{of_rows.join(' OR ')}").each { |cell| @read.add(cell.key, { cell.column => cell.value }, replaces: true) }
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
    DRIVERS = %w[PG::Connection Mysql2::Client Trilogy].freeze
    DRIVER_METHODS = /\A(a?sync_|send_)?(exec|query|prepare)(_params|_with_flags)?\z/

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
      DRIVERS.filter_map(&:safe_constantize).each { |driver| watch_driver(driver, guard) }
      # A write to another kind of database must not be repeated either.
      ActiveSupport::Notifications.subscribe("sql.active_record") do |*, payload|
        guard.note(payload[:connection], payload[:sql]) unless payload[:connection].is_a?(own.class)
      end
    end

    def self.watch_driver(driver, guard)
      hooks = Module.new do
        driver.instance_methods.grep(DRIVER_METHODS).each do |name|
          define_method(name) do |*arguments, &block|
            # PostgreSQL's `prepare` takes a name before the SQL.
            guard.note_direct(arguments.grep(String).last.to_s) unless Thread.current[:lockstep_guard]
            super(*arguments, &block)
          end
          ruby2_keywords name
        end
      end
      driver.prepend(hooks)
    end

    def initialize(own)
      @is_mysql = LockstepJob.mysql?(own)
      @locks = Locks.new(own)
      @catalog = Catalog.new(own)
      @tables = {}
      @read_tables = []
    end

    def note(connection, sql)
      @locks.protect(connection, Statement.new(sql, is_mysql: false))
    end

    # A statement that bypasses Rails can be neither traced nor checked.
    def note_direct(sql)
      statement = Statement.new(sql, is_mysql: @is_mysql)
      tables, columns = statement.overwritten
      table = (tables & @catalog.relations).first
      target = table ? "#{table}.#{columns.min}" : @catalog.hidden_write(statement)
      LockstepJob.end_run("unchecked", target) if target
      @read_tables |= [UNKNOWN_TABLES] if @catalog.read_by(statement).any?
      # It may be on another connection, where no rollback would undo it.
      @locks.can_start_over = false if statement.match?(/\A\s*(insert|copy)\b/i)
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
      target = @read_tables.any? && @catalog.hidden_write(statement)
      LockstepJob.end_run("unchecked", target) if target
      tables, columns = statement.overwritten
      known = tables.select { |table| @tables.key?(table) || @catalog.relations.include?(table) }
      risk = known.filter_map { |table| assess(connection, statement, table, columns - TIMESTAMPS) }.first
      sql = @locks.protect(connection, statement)
      @read_tables |= @catalog.read_by(statement)
      return yield sql unless risk

      update = statement.update { |index| literal(connection, binds[index]) }
      CheckedUpdate.new(connection, update, @tables[risk.table], risk).run { yield sql }
    end

    # Ends the run unless the write is independent of all reads, covered by locks, or checkable.
    def assess(connection, statement, table, written)
      name = statement.spelling(table)
      read = values_of(connection, name)
      rechecked = statement.names_in(statement.condition)
      supplied = written - statement.computed_by_server
      read_elsewhere = (@read_tables - [table]).any?
      may_derive = (read_elsewhere || read.has_values) && !statement.match?(/\A\s*delete\b/i)
      derived = may_derive ? supplied - statement.required("=", "IN", "IS NULL") - (rechecked & read.filters) : []
      hidden = @read_tables.include?(UNKNOWN_TABLES) ? supplied : []
      uncheckable = hidden | read.uncheckable(written, rechecked)
      checked = derived | (read.traced(written) - TIMESTAMPS)
      return if uncheckable.empty? && checked.empty?

      is_locked = @locks.cover?(connection, name, whole_table: read_elsewhere && (derived | hidden).any?)
      is_plain = read.key.any? && (checked - read.quoted.keys).empty? && statement.update { "" }
      LockstepJob.end_run("unchecked", "#{table}.#{uncheckable.min || checked.min}") if !is_locked && (uncheckable.any? || !is_plain)
      Risk.new(table, checked, derived, is_locked) if is_plain && checked.any?
    end

    def values_of(connection, name)
      @tables[Statement.bare(name)] ||= ReadValues.new(LockstepJob.look_up(connection, "columns", name))
    end

    # The result is that of Rails or of a driver.
    def watch(connection, statement, result)
      return if statement.sources.empty?

      report = ->(headings, rows) { remember(statement, headings, rows) if rows.any? }
      statement.sources.each { |source| values_of(connection, source.name) }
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
      statement.sources.each { |source| @tables.fetch(Statement.bare(source.name)).note_result(statement, source, headings, rows) }
    end

    def literal(connection, bind)
      connection.quote(bind.respond_to?(:value_for_database) ? bind.value_for_database : bind)
    end
  end
end
