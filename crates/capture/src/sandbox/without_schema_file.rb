# Keeps `schema.rb` and `structure.sql` apart from the throwaway database. Ruby loads this file through RUBYOPT.
#
# `db:prepare`, and since Rails 8.0 `db:migrate`, load the file into a database without `schema_migrations`, and then run no migration.
# Afterwards they overwrite the file, although the database may have the columns of two releases.
module LockstepCapture
  %i[load_schema dump_schema].each do |name|
    define_method(name) do |db_config, *rest|
      super(db_config, *rest) unless db_config.respond_to?(:database) && db_config.database == ENV["LOCKSTEP_CAPTURE_DATABASE"]
    end
  end

  name_of = Module.instance_method(:name)
  TracePoint.trace(:end) do |trace|
    next unless name_of.bind(trace.self).call == "ActiveRecord::Tasks::DatabaseTasks"

    trace.self.singleton_class.prepend(LockstepCapture)
    trace.disable
  end
end
