# Makes a Rails command run one migration without its DDL. Ruby loads it through RUBYOPT.
module LockstepJob
  MIGRATION = ENV.fetch("LOCKSTEP_JOB_MIGRATION")
  KEYWORDS = ENV.fetch("LOCKSTEP_JOB_KEYWORDS").split
  FILE = File.read(File.join(__dir__, "migration.sql"), encoding: "UTF-8").downcase
  LEADING_COMMENTS = %r{\A(\s|--[^\n]*|/\*.*?\*/)*}m

  # The migration's file has its DDL. DDL that it lacks depends on rows.
  def self.skip(ddl)
    return if ddl.to_s.downcase.scan(/\w+/).all? { |word| FILE.include?(word) }

    abort "the migration sends DDL that its file lacks: #{ddl}"
  end

  def self.skip_ddl(connection)
    recorded = ActiveRecord::Migration::CommandRecorder::ReversibleAndIrreversibleMethods
    definitions = recorded - %i[execute execute_block transaction] + %i[change_table add_belongs_to remove_belongs_to]
    definitions.each do |name|
      connection.define_singleton_method(name) { |table, *, **| LockstepJob.skip(table) }
    end
    connection.define_singleton_method(:execute) do |sql, *rest, **options|
      keyword = sql.sub(LEADING_COMMENTS, "")[/\w+/]
      keyword.nil? || KEYWORDS.include?(keyword.downcase) ? super(sql, *rest, **options) : LockstepJob.skip(sql)
    end
  end

  # Keeps a migration from overwriting a client's write with values that it has read before. `mod.rs` says how. A transaction of SQLite
  # needs no help, and on MySQL Rails opens none.
  class ReadLocks
    LIST = File.join(__dir__, "locked")
    # A query that may take no locking clause, or would lock other tables too.
    UNLOCKABLE = /\(.*\bfrom\b|;\s*\S|\b(distinct|except|for|group|intersect|join|union)\b/im

    def self.install(connection)
      return unless connection.transaction_open? && connection.adapter_name.start_with?("Post")

      locks = new(connection)
      ActiveSupport::Notifications.subscribe("sql.active_record") do |*, payload|
        locks.note(payload[:sql], payload[:connection]) unless payload[:exception]
      end
      %i[select exec_query execute].each do |name|
        plain = connection.method(name)
        connection.define_singleton_method(name) { |sql, *rest, **options| plain.call(locks.protect(sql), *rest, **options) }
      end
    end

    def initialize(connection)
      @connection = connection
      @execute = connection.method(:execute)
      @locked = File.read(LIST).split
      @wholly_locked = []
      @read = []
      @transaction = transaction
    end

    def note(sql, connection)
      bare = sql.scrub.sub(LEADING_COMMENTS, "")
      # No rollback would undo it.
      @transaction = nil unless connection.equal?(@connection) || bare.match?(/\A(select|set|show)\b/i)
      unprotected = (tables_behind(/\Aupdate/i, bare).keys & @read) - @locked
      return unless @transaction && unprotected.any?
      return @transaction = nil unless transaction == @transaction

      File.write(LIST, (@locked + unprotected).join("\n"))
      # No handler of the application may commit.
      exit!(1)
    end

    # The statement to send in the place of this one.
    def protect(sql)
      bare = sql.scrub.sub(LEADING_COMMENTS, "")
      return sql unless bare.match?(/\A(with\b|select\b(?!\s+(count\(|1 as\b)))/i) && !sql.end_with?("KEY UPDATE")

      tables = tables_behind(/\bfrom|\bjoin/i, bare)
      @read |= tables.keys
      unlocked = tables.slice(*(@locked - @wholly_locked))
      return "#{sql.rstrip.chomp(';')}\nFOR NO KEY UPDATE" unless unlocked.empty? || bare.match?(UNLOCKABLE)

      @wholly_locked |= unlocked.keys
      unlocked.each_value { |name| @execute.call("SELECT count(*) FROM (SELECT 1 FROM #{name} FOR NO KEY UPDATE) AS locked_rows") }
      sql
    end

    private

    def transaction
      @execute.call("SELECT txid_current()").getvalue(0, 0)
    end

    # Each name as written, by its last part in lower case.
    def tables_behind(keywords, sql)
      sql.scan(/#{keywords}\s+([\w."]*\w"?)/).flatten.to_h { |name| [name.downcase.scan(/\w+/).last, name] }
    end
  end

  # Takes the place of the methods through which all migrations are applied.
  module Migrator
    def migrate
      migrated
      migration = migrations.find { |one| one.version.to_s == MIGRATION } || abort("no migration #{MIGRATION}")
      # Since Rails 7.2, an application can forbid `Base.connection`.
      own = respond_to?(:connection, true) ? connection : ActiveRecord::Base.connection
      LockstepJob.skip_ddl(own)
      ddl_transaction(migration) do
        ReadLocks.install(own)
        migration.migrate(:up)
      end
      File.write(File.join(__dir__, "ran"), "")
      # Rails would go on to dump a schema that is half changed.
      exit
    end
    alias run migrate
  end

  name_of = Module.instance_method(:name)
  TracePoint.trace(:end) do |trace|
    next unless name_of.bind(trace.self).call == "ActiveRecord::Migrator"

    trace.self.prepend(Migrator)
    trace.disable
  end

  # The command was given a database that does not exist, so that it can do no harm without this file.
  with_database = lambda do |text|
    name = ENV.fetch("LOCKSTEP_JOB_DATABASE")
    name = name.gsub(/[^\w.-]/) { |sign| sign.bytes.map { |byte| format("%%%02X", byte) }.join } if text.include?("://")
    text.gsub(ENV.fetch("LOCKSTEP_JOB_NO_DATABASE")) { name }
  end
  ARGV.map!(&with_database)
  ENV.each { |name, text| ENV[name] = with_database.call(text) if text.valid_encoding? && !name.include?("LOCKSTEP_JOB") }
end
