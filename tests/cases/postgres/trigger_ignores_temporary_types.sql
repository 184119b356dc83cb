-- A client's temporary types do not take the place of the server's own in a trigger: their checks would run its code, maybe as the owner.
CREATE TABLE items (id serial PRIMARY KEY, note text, amount int);
INSERT INTO items (note, amount) VALUES ('a', 1);
-- change
ALTER TABLE items RENAME note TO remark;
ALTER TABLE items ALTER amount TYPE bigint;
-- lockstep: backfill label = id::text
ALTER TABLE items ADD label text NOT NULL;
-- meanwhile
CREATE DOMAIN pg_temp.text AS pg_catalog.text CHECK (false);
CREATE TYPE pg_temp.record AS ENUM ();
INSERT INTO items (note, amount) VALUES ('b', 2);
UPDATE items SET amount = 3;
-- nowhere
SELECT id FROM items WHERE remark IS NULL OR amount <> 3;
