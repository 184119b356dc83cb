-- The sequence of an unlogged table is unlogged too.
CREATE UNLOGGED TABLE leases (name text PRIMARY KEY);
INSERT INTO leases VALUES ('a');
-- file
ALTER TABLE leases ADD id bigserial;
-- both releases
INSERT INTO leases (name) VALUES ('b');
-- nowhere
SELECT FROM pg_class WHERE relname = 'leases_id_seq' AND relpersistence <> 'u' AND current_setting('server_version_num')::int >= 150000;
