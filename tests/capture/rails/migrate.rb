# What `rails db:migrate` does, without an application around it.
require "active_record"

ActiveRecord::Base.establish_connection(ENV.fetch("DATABASE_URL"))
schema_migration = ActiveRecord::VERSION::MAJOR < 7 ? [ActiveRecord::SchemaMigration] : []
ActiveRecord::MigrationContext.new("#{__dir__}/migrate", *schema_migration).migrate
