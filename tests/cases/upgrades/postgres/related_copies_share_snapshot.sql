-- A table and its child are copied in one transaction, and a later write to the child still stops its drop.
-- hazard: writes_after_copy_lost
CREATE TABLE term (id int PRIMARY KEY, word text);
CREATE TABLE hit (id int PRIMARY KEY, term int REFERENCES term);
INSERT INTO term VALUES (1, 'a'), (2, 'b');
INSERT INTO hit VALUES (1, 1), (2, 2);
-- file
CREATE TABLE new_term (id int PRIMARY KEY, word text);
CREATE TABLE new_hit (id int PRIMARY KEY, term int REFERENCES new_term);
INSERT INTO new_term (id, word) SELECT id, word FROM term -- all of them
;
INSERT INTO new_hit SELECT * FROM public.hit WHERE id > 0;
-- file
DROP TABLE hit;
DROP TABLE term;
-- both releases
UPDATE hit SET term = 1 WHERE id = 2;
-- waits for
UPDATE hit SET term = 2 WHERE id = 2;
-- nowhere
SELECT 1 FROM new_term, new_hit WHERE new_term.xmin::text <> new_hit.xmin::text;
