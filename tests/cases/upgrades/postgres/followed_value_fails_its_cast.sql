-- A value that the UPDATE cannot convert would go with its column, so its write fails.
-- hazard: follows_update
CREATE TABLE person (id int PRIMARY KEY, age_text text);
INSERT INTO person VALUES (1, '41');
-- file
ALTER TABLE person ADD age int;
UPDATE person SET age = age_text::int;
ALTER TABLE person DROP age_text;
-- both releases
INSERT INTO person (id, age_text) VALUES (2, '42');
DO $$ BEGIN INSERT INTO person (id, age_text) VALUES (3, 'forty'); EXCEPTION WHEN invalid_text_representation THEN NULL; END $$;
-- nowhere
SELECT id FROM person WHERE age IS NULL;
