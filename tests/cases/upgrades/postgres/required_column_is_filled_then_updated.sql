-- The UPDATE becomes a part of the directive, so the old release's rows get both.
CREATE TABLE item (id int PRIMARY KEY, price int NOT NULL, is_gift boolean NOT NULL);
-- file
-- lockstep: backfill cents = price * 100
ALTER TABLE item ADD cents int NOT NULL;
CREATE INDEX item_by_cents ON item (cents);
-- file
UPDATE item SET cents = 0 WHERE is_gift;
-- both releases
INSERT INTO item (id, price, is_gift) VALUES (1, 2, false), (2, 3, true);
-- nowhere
SELECT * FROM item WHERE (id, cents) NOT IN ((1, 200), (2, 0));
