-- Nothing follows what a running release writes to a column that an UPDATE has copied.
-- hazard: line 2
-- one way
CREATE TABLE notes (id int PRIMARY KEY, body text);
-- change
ALTER TABLE notes ADD content text, ADD size int;
UPDATE notes SET content = body, size = length(body);
ALTER TABLE notes DROP body;
