CREATE TABLE users (name text PRIMARY KEY);
INSERT INTO users VALUES ('a'), ('b'), ('c');
-- change
ALTER TABLE users ADD COLUMN id integer GENERATED ALWAYS AS IDENTITY;
INSERT INTO users (name) VALUES ('new');
