-- The wider keys reject no row of the old release, which gets the placeholder.
CREATE TABLE tally (day date NOT NULL, kind int NOT NULL, total int, PRIMARY KEY (day, kind));
CREATE TABLE badge (id int PRIMARY KEY, owner int NOT NULL, UNIQUE KEY one_each (owner));
INSERT INTO tally VALUES ('2024-01-01', 1, 1);
INSERT INTO badge VALUES (1, 1);
-- file
ALTER TABLE tally ADD size int NOT NULL AFTER kind, DROP PRIMARY KEY, ADD PRIMARY KEY (day, kind, size);
ALTER TABLE badge ADD season int NOT NULL, DROP INDEX one_each, ADD UNIQUE one_each (owner, season);
-- both releases
INSERT INTO tally (day, kind, total) VALUES ('2024-01-01', 1, 1) ON DUPLICATE KEY UPDATE total = total + 1;
INSERT INTO tally (day, kind, size, total) VALUES ('2024-01-01', 1, 5, 7);
INSERT INTO badge (id, owner) VALUES (2, 2);
-- nowhere
SELECT * FROM tally WHERE (size, total) NOT IN ((0, 2), (5, 7));
