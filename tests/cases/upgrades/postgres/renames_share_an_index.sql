-- Two columns of one index are renamed. Each release has a unique key on its own pair of names.
CREATE TABLE seat (id int PRIMARY KEY, line int NOT NULL, place int, note varchar(20));
CREATE UNIQUE INDEX seat_position ON seat (line, place);
CREATE INDEX seat_place ON seat (place, note);
INSERT INTO seat VALUES (1, 1, 1, 'a'), (2, 1, 2, NULL), (3, 2, NULL, 'c');
-- file
ALTER TABLE seat RENAME COLUMN line TO tier;
ALTER TABLE seat ADD COLUMN price int;
-- file
ALTER TABLE seat RENAME COLUMN place TO spot;
-- both releases
INSERT INTO seat (id, line, place) VALUES (4, 3, 1);
INSERT INTO seat (id, tier, spot) VALUES (5, 3, 2);
UPDATE seat SET spot = 7 WHERE tier = 2;
UPDATE seat SET line = 9 WHERE place = 2 AND line = 1;
-- nowhere
SELECT * FROM seat WHERE coalesce(tier * 10 + spot, 0) <> CASE id WHEN 1 THEN 11 WHEN 2 THEN 92 WHEN 3 THEN 27 WHEN 4 THEN 31 ELSE 32 END;
