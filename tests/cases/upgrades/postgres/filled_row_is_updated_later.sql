-- A value that the trigger has filled in is no proof that the new release has written the row.
-- late rows: repeat
CREATE TABLE limits (id int PRIMARY KEY, amount int NOT NULL);
INSERT INTO limits VALUES (1, 1), (3, 3);
-- file
ALTER TABLE limits ADD COLUMN top int;
UPDATE limits SET top = amount + 100;
ALTER TABLE limits ALTER top SET NOT NULL;
-- both releases
INSERT INTO limits (id, amount) VALUES (2, 2);
UPDATE limits SET amount = amount + 10 WHERE id = 2;
UPDATE limits SET top = 7 WHERE id = 3;
-- nowhere
SELECT * FROM limits WHERE top <> CASE id WHEN 3 THEN 7 ELSE amount + 100 END;
