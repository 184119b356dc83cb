-- The value that the new release's rows get until the drop must be valid JSON.
CREATE TABLE notes (id int PRIMARY KEY, tags json NOT NULL);
INSERT INTO notes VALUES (1, '[]');
-- file
ALTER TABLE notes DROP COLUMN tags;
-- both releases
INSERT INTO notes (id, tags) VALUES (2, '["a"]');
INSERT INTO notes (id) VALUES (3);
