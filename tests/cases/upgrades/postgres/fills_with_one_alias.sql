-- Both UPDATEs call their table by one other name, so they can be merged.
CREATE TABLE photo (id int PRIMARY KEY);
CREATE TABLE label (photo_id int PRIMARY KEY, name text);
INSERT INTO photo VALUES (1), (2);
INSERT INTO label VALUES (1, 'sea');
-- file
ALTER TABLE photo ADD title text;
UPDATE photo p SET title = (SELECT name FROM label WHERE photo_id = p.id);
UPDATE photo p SET title = p.id WHERE title IS NULL;
ALTER TABLE photo ALTER title SET NOT NULL;
-- both releases
INSERT INTO photo (id) VALUES (3);
-- nowhere
SELECT * FROM photo WHERE title <> CASE id WHEN 1 THEN 'sea' ELSE id::text END;
