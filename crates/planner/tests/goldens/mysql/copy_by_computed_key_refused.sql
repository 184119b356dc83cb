CREATE TABLE events (body json, id varchar(9) AS (body ->> '$.id') STORED NOT NULL PRIMARY KEY, size int);
INSERT INTO events (body, size) VALUES ('{"id": "a"}', 1);
-- change
ALTER TABLE events ADD CONSTRAINT positive CHECK (size > 0);
