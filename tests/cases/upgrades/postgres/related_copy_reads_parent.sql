-- A copy that reads the rows of the copy before it stays a statement of its own.
CREATE TABLE term (id int PRIMARY KEY, word text);
CREATE TABLE hit (id int PRIMARY KEY, term int REFERENCES term);
INSERT INTO term VALUES (1, 'a'), (2, 'b');
INSERT INTO hit VALUES (1, 1), (2, 2);
-- file
CREATE TABLE new_term (id int PRIMARY KEY, word text);
CREATE TABLE new_hit (id int PRIMARY KEY, term int REFERENCES new_term);
INSERT INTO new_term (id, word) SELECT id, word FROM term -- all of them
;
INSERT INTO new_hit SELECT id, term FROM hit WHERE term IN (SELECT id FROM new_term);
