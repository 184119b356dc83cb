-- A view comes back as the server had it after the rename: with its own names for its columns.
CREATE TABLE people (id int PRIMARY KEY, mail text);
CREATE TABLE notes (id int PRIMARY KEY, mail text);
CREATE VIEW listed AS SELECT people.id, people.mail, notes.mail AS other FROM people JOIN notes USING (id);
CREATE VIEW shown AS SELECT mail FROM listed;
CREATE MATERIALIZED VIEW stored AS SELECT id, mail FROM people;
-- change
ALTER TABLE people RENAME COLUMN mail TO email;
DROP VIEW shown, listed;
CREATE VIEW listed AS SELECT id, email FROM people;
DROP MATERIALIZED VIEW stored;
