-- A rollback leaves alone the rights and comments that another session changed while the step ran.
-- one way
CREATE TABLE notes (id int PRIMARY KEY);
CREATE TABLE others (id int PRIMARY KEY);
-- change
GRANT SELECT ON notes TO pg_monitor;
-- afterwards
-- administrator: CREATE EXTENSION dblink; SELECT dblink_connect(format('host=127.0.0.1 port=%s dbname=%s user=postgres', inet_server_port(), current_database())); SELECT lockstep.change_rights($$GRANT INSERT ON notes TO pg_monitor; SELECT dblink_exec('GRANT SELECT ON others TO pg_monitor')$$); SELECT lockstep.change_comment($$COMMENT ON TABLE notes IS 'a'; SELECT dblink_exec('COMMENT ON TABLE others IS ''b''')$$);
-- nowhere
SELECT said FROM lockstep.changed WHERE undo::text LIKE '%others%' OR undo::text NOT LIKE '%notes%';
