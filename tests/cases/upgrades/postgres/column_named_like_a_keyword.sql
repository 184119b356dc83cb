-- TYPE is no use of the column type.
CREATE TABLE event (id int PRIMARY KEY, type int NOT NULL);
INSERT INTO event VALUES (1, 1);
-- file
ALTER TABLE event ALTER type TYPE bigint;
ALTER TABLE event RENAME type TO kind;
-- old release
INSERT INTO event (id, type) VALUES (2, 2);
