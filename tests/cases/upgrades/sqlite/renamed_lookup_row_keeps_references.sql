-- The answer `repeat` does not take a reference away because the new release has renamed its row.
-- late rows: repeat
-- late rows: keep
CREATE TABLE entry (id int NOT NULL PRIMARY KEY, author varchar(20));
INSERT INTO entry VALUES (1, 'ann'), (2, 'bob'), (3, 'ann');
-- file
CREATE TABLE person (id integer PRIMARY KEY, name varchar(20) NOT NULL UNIQUE);
INSERT INTO person (name) SELECT DISTINCT author FROM entry WHERE author IS NOT NULL ORDER BY author;
ALTER TABLE entry ADD COLUMN person_id int;
UPDATE entry SET person_id = (SELECT id FROM person WHERE person.name = entry.author);
-- both releases
UPDATE person SET name = 'robert' WHERE name = 'bob';
UPDATE entry SET author = NULL WHERE id = 3;
-- nowhere
SELECT * FROM entry WHERE coalesce(person_id, 0) <> CASE id WHEN 3 THEN 0 ELSE id END;
