-- since: 18
CREATE TABLE users (id bigint PRIMARY KEY, name text NOT NULL, size integer NOT NULL GENERATED ALWAYS AS (length(name)) VIRTUAL);
-- change
ALTER TABLE users ALTER COLUMN size SET EXPRESSION AS (length(name) + 1);
