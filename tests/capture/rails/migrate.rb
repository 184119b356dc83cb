# What `rails db:migrate` does, without an application around it.
require "active_record"

ActiveRecord::Base.establish_connection(ENV.fetch("DATABASE_URL"))
# Since Rails 8.0, an empty database gets the schema file first.
unless ActiveRecord::Base.connection.table_exists?("schema_migrations")
  ActiveRecord::Tasks::DatabaseTasks.load_schema(ActiveRecord::Base.connection_db_config, :ruby, "#{__dir__}/schema.rb")
end
schema_migration = ActiveRecord::VERSION::MAJOR < 7 ? [ActiveRecord::SchemaMigration] : []
ActiveRecord::MigrationContext.new("#{__dir__}/migrate", *schema_migration).migrate
# In development, Rails then overwrites the schema file. A capture must not, so this path fails.
ENV["SCHEMA"] = "#{File::NULL}/schema.rb"
ActiveRecord::Tasks::DatabaseTasks.dump_schema(ActiveRecord::Base.connection_db_config, :ruby) if ENV["LOCKSTEP_CAPTURE_DATABASE"]
