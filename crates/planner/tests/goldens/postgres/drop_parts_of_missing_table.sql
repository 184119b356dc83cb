CREATE TABLE users (id bigint PRIMARY KEY);
-- change
DROP TRIGGER IF EXISTS audit ON gone;
DROP POLICY IF EXISTS own_rows ON gone;
DROP RULE IF EXISTS redirect ON gone;
ALTER TABLE users ADD COLUMN name text;
