# DATABASE_URL has the rest.
production:
  adapter: postgresql
  prepared_statements: false
  schema_cache_path: db/schema_cache.yml
