CREATE TABLE users (id bigint PRIMARY KEY, name text);
CREATE VIEW names AS SELECT name FROM users;
GRANT SELECT ON names TO PUBLIC;
-- change
DROP VIEW names;
CREATE VIEW names AS SELECT name, id FROM users;
GRANT SELECT ON names TO PUBLIC;
