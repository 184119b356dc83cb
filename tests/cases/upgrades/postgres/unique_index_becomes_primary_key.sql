-- Prisma 6 gives each table of a relation a primary key for its unique index. No write can tell.
-- no hazard: duplicates_fail
-- no hazard: on_conflict_fails
-- no hazard: unique_until_dropped
CREATE TABLE links (a int NOT NULL, b int NOT NULL);
CREATE UNIQUE INDEX links_unique ON links (a, b);
INSERT INTO links VALUES (1, 1);
-- file
ALTER TABLE links ADD CONSTRAINT links_pkey PRIMARY KEY (a, b);
DROP INDEX links_unique;
-- both releases
INSERT INTO links VALUES (1, 1), (1, 2) ON CONFLICT (a, b) DO NOTHING;
-- nowhere
SELECT 1 FROM links HAVING count(*) <> 2;
