-- A new database for Lockstep, with the rights of docs/operate/grants.md. Run once, by the image of PostgreSQL.
CREATE ROLE shop_owner;                                          -- owns the application's tables
GRANT USAGE, CREATE ON SCHEMA public TO shop_owner;

\set password `sed 's/.*password=\([^ ]*\).*/\1/' /run/lockstep/dsn`
CREATE ROLE lockstep LOGIN PASSWORD :'password';
GRANT shop_owner TO lockstep;
CREATE SCHEMA lockstep AUTHORIZATION lockstep;
GRANT pg_read_all_stats TO lockstep;
