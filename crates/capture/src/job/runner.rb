# Makes a Rails command run one migration without its DDL. Ruby loads it through RUBYOPT.
require_relative "guard"

module LockstepJob
  MIGRATION = ENV.fetch("LOCKSTEP_JOB_MIGRATION")
  DATABASE = ENV.fetch("LOCKSTEP_JOB_DATABASE")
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

  # False for another database of the application. A configuration without a name leaves that to the driver's variables.
  def self.own_database?(config)
    name = config&.database
    name.nil? || name == DATABASE || File.identical?(name, DATABASE)
  end

  # Settings that ignore the job's address would run the job on one server for every node. A missing part comes from a variable.
  def self.refuse_other_server(config)
    given = (config&.configuration_hash || {}).values_at(:host, :port).map { |part| part.to_s.delete("[]").downcase }
    own = ENV.values_at("LOCKSTEP_JOB_HOST", "LOCKSTEP_JOB_PORT").map { |part| part.delete("[]").downcase.gsub("%2f", "/") }
    return if own.first.empty? || given.zip(own).all? { |part, wanted| part.empty? || part == wanted }

    abort "the settings name a database on #{given.join(':')}, which is not this node: make them read DATABASE_URL"
  end

  def self.filled_in(text, stand_in, value)
    value = value.gsub(/[^\w.-]/) { |sign| sign.bytes.map { |byte| format("%%%02X", byte) }.join } if text.include?("://")
    text.gsub(stand_in) { value }
  end

  # The command was given a database that does not exist, so that it can do no harm without this file.
  def self.with_database(text)
    filled_in(text, ENV.fetch("LOCKSTEP_JOB_NO_DATABASE"), DATABASE)
  end

  def self.with_password(value)
    value.is_a?(String) ? filled_in(value, ENV.fetch("LOCKSTEP_JOB_NO_PASSWORD"), ENV.fetch("LOCKSTEP_JOB_PASSWORD")) : value
  end

  module Configuration
    def configuration_hash
      hash = super
      hash&.key?(:password) ? hash.merge(password: LockstepJob.with_password(hash[:password])).freeze : hash
    end
  end

  # With several databases, `db:migrate` and `db:prepare` run only what this method calls pending. The job's migration may be recorded
  # already, or follow others that are not.
  module DatabaseTasks
    def db_configs_with_versions(*)
      own = ActiveRecord::Base.configurations.configs_for(env_name: env).select do |config|
        folders = Array(config.migrations_paths || ActiveRecord::Migrator.migrations_paths)
        files = folders.flat_map { |folder| Dir["#{folder}/**/[0-9]*_*.rb"] }
        LockstepJob.own_database?(config) && files.any? { |file| File.basename(file).to_i == MIGRATION.to_i }
      end
      abort "no database named #{DATABASE} has the migration #{MIGRATION}" if own.empty?
      abort "several databases are named #{DATABASE}: choose one in the command, as in db:migrate:#{own.first.name}" if own.size > 1
      { MIGRATION.to_i => own }
    end
  end

  # Takes the place of the methods through which all migrations are applied.
  module Migrator
    def migrate
      # Since Rails 7.2, an application can forbid `Base.connection`.
      own = respond_to?(:connection, true) ? connection : ActiveRecord::Base.connection
      return [] unless LockstepJob.own_database?(own.pool.try(:db_config))

      LockstepJob.refuse_other_server(own.pool.try(:db_config))
      migrated
      migration = migrations.find { |one| one.version.to_s == MIGRATION } || abort("no migration #{MIGRATION}")
      LockstepJob.skip_ddl(own)
      run = lambda do
        Guard.install(own, is_atomic: !migration.disable_ddl_transaction)
        migration.migrate(:up)
      end
      # Rails opens no transaction on MySQL, because DDL would end it. The job sends none.
      migration.disable_ddl_transaction ? run.call : own.transaction { run.call }
      File.write(File.join(__dir__, "ran"), "")
      # Rails would go on to dump a schema that is half changed.
      exit
    end
    alias run migrate
  end

  patches = {
    "ActiveRecord::DatabaseConfigurations::HashConfig" => ->(config) { config.prepend(Configuration) },
    "ActiveRecord::Migrator" => ->(migrator) { migrator.prepend(Migrator) },
    "ActiveRecord::Tasks::DatabaseTasks" => ->(tasks) { tasks.singleton_class.prepend(DatabaseTasks) }
  }
  name_of = Module.instance_method(:name)
  TracePoint.trace(:end) do |trace|
    patches.delete(name_of.bind(trace.self).call)&.call(trace.self)
    trace.disable if patches.empty?
  end

  # The arguments never get the password: a launcher such as `bundle exec` would pass them on in a command line.
  ARGV.map! { |text| with_database(text) }
  ENV.each { |name, text| ENV[name] = with_password(with_database(text)) if text.valid_encoding? && !name.include?("LOCKSTEP_JOB") }
end
