ActiveSupport.on_load(:active_record) do
  require "active_record/connection_adapters/postgresql_adapter"

  # The cache knows enums and the types of extensions by a number that differs between databases. Look them up by name.
  ActiveRecord::ConnectionAdapters::PostgreSQLAdapter.prepend(Module.new do
    def lookup_cast_type_from_column(column)
      return super if column.oid < 16_384

      type = quote(column.sql_type_metadata.sql_type)
      get_oid_type(query_value("SELECT #{type}::regtype::oid").to_i, column.fmod, column.name, column.sql_type)
    end
  end)

  # Rails loads the cache only for the first database, and loses it in `connects_to` and `establish_connection`.
  ActiveRecord::ConnectionAdapters::PoolConfig.prepend(Module.new do
    def schema_cache
      path = db_config.schema_cache_path
      @schema_cache ||= path && ActiveRecord::ConnectionAdapters::SchemaCache.load_from(Rails.root.join(path).to_s)
    end
  end)
end
