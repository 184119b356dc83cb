-- A copy of whole rows reads every column.
CREATE TABLE prefs (id int PRIMARY KEY, chat text);
INSERT INTO prefs VALUES (1, 'a');
-- file
CREATE TABLE archive (id int PRIMARY KEY, doc jsonb);
INSERT INTO archive SELECT id, to_jsonb(p) FROM prefs AS p;
ALTER TABLE prefs DROP COLUMN chat;
-- both releases
UPDATE prefs SET chat = 'late';
-- waits for
UPDATE prefs SET chat = 'a';
