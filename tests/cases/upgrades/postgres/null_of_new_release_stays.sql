-- The new release takes a card out of the archive, and the finish leaves it there.
CREATE TABLE cards (id int PRIMARY KEY, done boolean NOT NULL DEFAULT false, changed date NOT NULL);
INSERT INTO cards VALUES (1, true, '2020-01-01'), (2, false, '2020-01-02');
-- file
ALTER TABLE cards ADD archived date;
UPDATE cards SET archived = changed WHERE done;
ALTER TABLE cards DROP done;
-- both releases
UPDATE cards SET archived = NULL WHERE id = 1;
UPDATE cards SET done = true WHERE id = 2;
-- nowhere
SELECT 1 FROM cards WHERE (archived IS NULL) <> (id = 1);
