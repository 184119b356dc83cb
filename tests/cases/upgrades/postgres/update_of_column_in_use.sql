-- An UPDATE moves values out of a column that the old release goes on using.
-- hazard: update_of_column_in_use
CREATE TABLE ticket (id int PRIMARY KEY, is_closed integer, owner text);
INSERT INTO ticket VALUES (1, 1, 'a'), (2, 1, NULL), (3, 0, NULL);
-- file
ALTER TABLE ticket ADD COLUMN closed_by text;
UPDATE ticket SET closed_by = owner, owner = NULL WHERE is_closed = 1;
