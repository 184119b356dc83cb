-- A new label need not wait for the drop of a column of its enum.
CREATE TYPE mood AS ENUM ('good', 'bad');
CREATE TABLE person (id int PRIMARY KEY, mood mood NOT NULL DEFAULT 'good', wish mood);
INSERT INTO person VALUES (1, 'bad', NULL);
-- file
ALTER TABLE person ADD COLUMN feeling text;
UPDATE person SET feeling = mood::text;
ALTER TABLE person DROP COLUMN mood;
-- file
ALTER TYPE mood ADD VALUE 'calm';
-- both releases
INSERT INTO person (id, mood) VALUES (2, 'bad');
INSERT INTO person (id, feeling, wish) VALUES (3, 'fine', 'calm');
-- nowhere
SELECT * FROM person WHERE (id = 2 AND feeling <> 'bad') OR (id = 3 AND feeling <> 'fine');
