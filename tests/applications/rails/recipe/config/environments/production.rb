Rails.application.configure do
  # Use the cache even if the database has later migrations than this release.
  config.active_record.check_schema_cache_dump_version = false
  # Rails names its columns in SELECT once any column is ignored. This one need not exist.
  config.active_record.ignored_columns = ["no_such_column"]
end
