-- The replica identity stays on its index; updates of a published table go on.
-- since: 14

CREATE TABLE feeds (code int NOT NULL, body text, size int);
CREATE UNIQUE INDEX feeds_code ON feeds (code);
ALTER TABLE feeds REPLICA IDENTITY USING INDEX feeds_code;
CREATE PUBLICATION out FOR TABLE feeds;
INSERT INTO feeds VALUES (1, 'a', 1), (2, 'b', 2);

-- change
ALTER TABLE feeds ALTER COLUMN code TYPE bigint;

-- meanwhile
UPDATE feeds SET body = 'x' WHERE code = 1;

-- afterwards
UPDATE feeds SET body = 'y' WHERE code = 1; DELETE FROM feeds WHERE code = 2;
