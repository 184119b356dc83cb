require_relative "statement"

# The runner's own statements: those of `catalog.sql`, transactions, and reads of rows by their keys.
module LockstepJob
  # Sends statements that the guard does not see.
  class Connection
    QUERIES = File.read(File.join(__dir__, "catalog.sql")).split("-- name: ").to_h { |part| part.split("\n", 2) }

    attr_reader :adapter

    def initialize(adapter)
      @adapter = adapter
    end

    def mysql?
      adapter.adapter_name.match?(/mysql|trilogy/i)
    end

    def lock_clause
      mysql? ? "FOR UPDATE" : "FOR NO KEY UPDATE"
    end

    def query(sql)
      adapter.exec_query(sql)&.rows || []
    end

    # Runs an entry of `catalog.sql`, if the engine has it.
    def run(entry, table = "")
      engine, name = mysql? ? ["mysql", table[/[^.]*\z/].delete("`")] : ["postgresql", table]
      values = { ":table" => table, ":name" => adapter.quote(name) }
      QUERIES.fetch("#{engine} #{entry}", "").split(";\n").flat_map { |sql| query(sql.gsub(/:table|:name/, values)) }
    end

    # The migration's own transaction if it has one, and otherwise a new one.
    def transaction
      return yield unless autocommits?

      query("BEGIN")
      begin
        yield.tap { query("COMMIT") }
      rescue StandardError
        query("ROLLBACK")
        raise
      end
    end

    # Rolls back a statement that makes a duplicate, and returns 0 for it.
    def skipping_duplicate
      transaction do
        query("SAVEPOINT lockstep_write")
        result = begin
          yield
        rescue ActiveRecord::RecordNotUnique
          query("ROLLBACK TO SAVEPOINT lockstep_write")
          0
        end
        result.tap { query("RELEASE SAVEPOINT lockstep_write") }
      end
    end

    # A connection that keeps seeing the present rows, if one can be opened. The application's pool may have no second one.
    def snapshot
      other = Connection.new(adapter.pool.send(:new_connection))
      other.run("snapshot")
      run("settings").each { |sql,| other.query(sql) }
      other
    rescue StandardError
      nil
    end

    private

    # Rails does not notice a BEGIN or a COMMIT that the migration sends itself.
    def autocommits?
      return adapter.raw_connection.transaction_status.zero? unless mysql?

      query("SAVEPOINT lockstep_now")
      begin
        query("RELEASE SAVEPOINT lockstep_now")
        false
      rescue ActiveRecord::StatementInvalid
        true
      end
    end
  end

  # The application's tables, views and routines.
  class Catalog
    WRITES = /\b(insert|update|delete|merge|execute|call|replace(?!\s*\())\b/i
    STORED_CODE = /\A\s*(call|do|execute)\b/i

    attr_reader :relations, :without_transactions

    def initialize(own)
      objects = own.run("objects")
      tables, @without_transactions, @routines = ["table", "table without transactions", "routine"].map do |wanted|
        objects.filter_map { |name, kind| name if kind == wanted }
      end
      @relations = tables | @without_transactions
      @writers = objects.filter_map { |name, _, body| name if body.match?(WRITES) || calls(body).any? }
    end

    def calls_writer?(statement)
      statement.match?(STORED_CODE) || (calls(statement.code) & @writers).any?
    end

    # True if stored code may write the statement's values out of the guard's sight.
    def hides_write?(statement)
      calls_writer?(statement) && (statement.match?(Statement::LITERAL) || statement.match?(STORED_CODE))
    end

    private

    def calls(code)
      @routines & code.scan(/(?<!\w)(#{Statement::NAME})\s*\(/o).map { |name,| Statement.bare(name) }
    end
  end

  # Reads digests of a table's values. A row is known by a condition that selects it.
  class Table
    KEYS_PER_QUERY = 200

    attr_reader :name, :quoted
    # Expressions for the literals of the key, by quoted name. Empty if the table cannot be compared with a snapshot.
    attr_reader :key

    def initialize(connection, name)
      @name = (connection.run("full_name", name).dig(0, 0) unless connection.mysql? && name.include?(".")) || name
      columns = connection.run("columns", name)
      @quoted = columns.to_h { |column,| [Statement.bare(column), column] }
      @as_text = columns.to_h { |column, text| [Statement.bare(column), text] }
      @key = columns.filter_map { |column, _, literal| [column, literal] if literal }.to_h
    end

    # `clauses` begin with FROM.
    def select(connection, columns, clauses)
      connection.query("SELECT #{(key.values + @as_text.values_at(*columns)).join(', ')} #{clauses}").to_h do |row|
        [key.keys.zip(row).map { |pair| pair.join(" = ") }.join(" AND "), columns.zip(row.drop(key.size).map(&:hash)).to_h]
      end
    end

    def look_up(connection, columns, keys, lock_clause = "")
      batches = keys.each_slice(KEYS_PER_QUERY).map do |batch|
        select(connection, columns, "FROM #{name} WHERE #{batch.join(' OR ')} #{lock_clause}")
      end
      {}.merge(*batches)
    end
  end
end
