-- A primary key rejects more than a partial index of the same columns.
-- hazard: duplicates_fail
CREATE TABLE links (a int NOT NULL, b int NOT NULL);
CREATE UNIQUE INDEX links_unique ON links (a, b) WHERE a > 0;
INSERT INTO links VALUES (1, 1);
-- file
ALTER TABLE links ADD CONSTRAINT links_pkey PRIMARY KEY (a, b);
DROP INDEX links_unique;
