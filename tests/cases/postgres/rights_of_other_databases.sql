-- A rollback leaves the rights of a database alone that its statement does not name. The block stands for another session.
-- one way
CREATE TABLE notes (id int PRIMARY KEY);
-- change
GRANT SELECT ON notes TO pg_monitor;
-- afterwards
RESET ROLE;
SELECT lockstep.change_rights($a$DO $$ BEGIN EXECUTE format('GRANT TEMP ON DATABASE %I TO pg_monitor', current_database()); END $$$a$);
SELECT lockstep.change_rights(format('GRANT CONNECT ON DATABASE %I TO pg_monitor', current_database()));
-- nowhere
SELECT said FROM lockstep.changed WHERE (undo::text LIKE '%DATABASE%') <> (said LIKE 'GRANT CONNECT%');
