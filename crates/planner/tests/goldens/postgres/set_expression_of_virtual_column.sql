-- since: 18
CREATE TABLE users (id bigint PRIMARY KEY, name text NOT NULL, size integer GENERATED ALWAYS AS (length(name)) VIRTUAL);
INSERT INTO users VALUES (1, 'Ann');
-- change
ALTER TABLE users ALTER COLUMN size SET EXPRESSION AS (length(name) + 1);
