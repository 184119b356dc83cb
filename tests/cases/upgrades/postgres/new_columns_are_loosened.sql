-- The old release knows neither column, and a rollback needs no values for them.
-- no hazard: unexpected_null
-- no hazard: rollback_needs_empty_table
CREATE TABLE users (id int PRIMARY KEY);
INSERT INTO users VALUES (1);
-- file
CREATE TABLE imports (id int PRIMARY KEY, source text NOT NULL);
INSERT INTO imports VALUES (1, 'a');
ALTER TABLE users ADD stage text NOT NULL DEFAULT 'new';
-- file
ALTER TABLE users ALTER stage DROP NOT NULL;
ALTER TABLE imports DROP source;
-- both releases
INSERT INTO users VALUES (2, NULL);
