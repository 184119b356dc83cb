-- A late write to another table changes the value of a row that the UPDATE has written.
-- late rows: repeat
CREATE TABLE topics (id int NOT NULL PRIMARY KEY);
CREATE TABLE replies (id int NOT NULL PRIMARY KEY, topic_id int);
INSERT INTO topics VALUES (1), (2), (3);
INSERT INTO replies VALUES (1, 1), (2, 2), (3, 3);
-- file
ALTER TABLE topics ADD replies_count int;
UPDATE topics SET replies_count = (SELECT count(*) FROM replies WHERE topic_id = topics.id);
-- both releases
INSERT INTO replies VALUES (4, 1), (5, 3), (6, 3);
UPDATE topics SET replies_count = 9 WHERE id = 3;
-- nowhere
SELECT id FROM topics WHERE replies_count <> CASE id WHEN 1 THEN 2 WHEN 2 THEN 1 ELSE 9 END;
