-- The name of a domain's check is no default.
-- refused: would reject every INSERT
CREATE DOMAIN code AS text CONSTRAINT "default" CHECK (VALUE IS NOT NULL);
CREATE TABLE t (id int PRIMARY KEY, code code);

-- change
ALTER TABLE t DROP COLUMN code;
