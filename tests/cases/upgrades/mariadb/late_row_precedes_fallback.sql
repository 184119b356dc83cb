-- A row that has got the fallback gets its own value once it has one, and the other way round.
-- late rows: repeat
-- late rows: repeat
CREATE TABLE person (id int NOT NULL PRIMARY KEY, name varchar(9), nick varchar(9));
INSERT INTO person VALUES (1, 'Ann', NULL), (2, 'Robert', 'Bob'), (3, 'Cy', NULL);
-- file
ALTER TABLE person ADD COLUMN shown varchar(9);
UPDATE person SET shown = nick WHERE nick IS NOT NULL;
UPDATE person SET shown = name WHERE shown IS NULL;
-- both releases
UPDATE person SET nick = 'Annie' WHERE id = 1;
UPDATE person SET nick = NULL WHERE id = 2;
-- nowhere
SELECT * FROM person WHERE coalesce(shown, '') <> coalesce(nick, name);
