-- The same after the rename of a table.
CREATE TABLE people (id int PRIMARY KEY, mail text);
CREATE TABLE notes (id int PRIMARY KEY, mail text);
CREATE VIEW listed AS SELECT people.id, people.mail, notes.mail AS other FROM people JOIN notes USING (id);
CREATE VIEW shown AS SELECT mail FROM listed;
CREATE MATERIALIZED VIEW stored AS SELECT id, mail FROM people;
-- change
ALTER TABLE people RENAME TO users;
CREATE OR REPLACE VIEW listed AS SELECT users.id, users.mail, notes.mail AS other, 1 AS one FROM users JOIN notes USING (id);
