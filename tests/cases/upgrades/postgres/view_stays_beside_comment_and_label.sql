-- no hazard: absent_meanwhile
CREATE TYPE scope AS ENUM ('read');
CREATE TABLE chat (id int PRIMARY KEY, title text, scope scope);
CREATE VIEW shown AS SELECT id, title, scope FROM chat;
INSERT INTO chat VALUES (1, 'first', 'read');
-- file
DROP VIEW shown;
ALTER TABLE chat ADD COLUMN origin int;
COMMENT ON COLUMN chat.origin IS 'Who started it';
ALTER TYPE scope ADD VALUE 'run';
CREATE VIEW shown AS SELECT id, title, scope, origin FROM chat;
