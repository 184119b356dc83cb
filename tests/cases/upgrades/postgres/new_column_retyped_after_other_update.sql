-- No release knows the first type, and the UPDATE cannot tell.
CREATE TABLE photo (id int PRIMARY KEY);
CREATE TABLE setting (id int PRIMARY KEY, value text);
INSERT INTO photo VALUES (1);
INSERT INTO setting VALUES (1, 'a');
-- file
ALTER TABLE photo ADD score numeric(20, 19);
-- file
UPDATE setting SET value = 'b' WHERE id = 1;
ALTER TABLE photo ALTER score TYPE real USING score::real;
