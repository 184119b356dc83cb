# What `rails db:migrate` does since Rails 7.0, without an application around it. With CACHE_URL, there is a second database.
require "active_record"

urls = { "cache" => ENV["CACHE_URL"], "primary" => ENV.fetch("DATABASE_URL") }.compact
configs = urls.to_h { |name, url| [name, { "url" => url, "migrations_paths" => "#{__dir__}/#{name == 'cache' ? 'cache' : 'migrate'}" }] }
ActiveRecord::Base.configurations = { "default_env" => configs }
tasks = ActiveRecord::Tasks::DatabaseTasks
tasks.env = "default_env"

def on(database)
  ActiveRecord::Base.establish_connection(database)
  schema_migration = ActiveRecord::VERSION::MAJOR < 7 ? [ActiveRecord::SchemaMigration] : []
  ActiveRecord::MigrationContext.new(ActiveRecord::Base.connection_db_config.migrations_paths, *schema_migration)
end

# The databases on which each version is pending.
def tasks.db_configs_with_versions
  pending = ActiveRecord::Base.configurations.configs_for(env_name: env).flat_map do |config|
    context = on(config)
    (context.migrations.map(&:version) - context.get_all_versions).product([config])
  end
  pending.group_by(&:first).transform_values { |pairs| pairs.map(&:last) }
end

primary = on(:primary)
# Since Rails 8.0, an empty database gets the schema file first.
unless ActiveRecord::Base.connection.table_exists?("schema_migrations")
  tasks.load_schema(ActiveRecord::Base.connection_db_config, :ruby, "#{__dir__}/schema.rb")
end
if configs.one?
  primary.migrate
else
  tasks.db_configs_with_versions.sort.each do |version, databases|
    databases.each { |config| on(config).migrate { |migration| migration.version == version } }
  end
end
# In development, Rails then overwrites the schema file. A capture must not, so this path fails.
ENV["SCHEMA"] = "#{File::NULL}/schema.rb"
tasks.dump_schema(ActiveRecord::Base.connection_db_config, :ruby) if ENV["LOCKSTEP_CAPTURE_DATABASE"]
