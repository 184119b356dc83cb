-- A copied row no longer matches the DELETE, so its copy is wrong, and the finish asks.
-- late rows: keep
CREATE TABLE entries (id int NOT NULL PRIMARY KEY, status varchar(9));
INSERT INTO entries VALUES (1, 'removed'), (2, 'removed');
-- file
CREATE TABLE tombstones (id int NOT NULL PRIMARY KEY);
INSERT INTO tombstones SELECT id FROM entries WHERE status = 'removed';
DELETE FROM entries WHERE status = 'removed';
-- both releases
UPDATE entries SET status = 'unread' WHERE id = 1;
