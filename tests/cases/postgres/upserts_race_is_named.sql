-- The plan says how upserts can fail while a unique column has two names. One after the other, they work under both.
-- hazard: a duplicate key (23505) or a deadlock (40P01)
CREATE TABLE tally (name text NOT NULL UNIQUE, hits int);
-- change
ALTER TABLE tally RENAME COLUMN name TO title;
-- meanwhile
INSERT INTO tally (name, hits) VALUES ('a', 1) ON CONFLICT (name) DO UPDATE SET hits = tally.hits + 1;
INSERT INTO tally (title, hits) VALUES ('a', 1) ON CONFLICT (title) DO UPDATE SET hits = tally.hits + 1;
-- nowhere
SELECT title FROM tally WHERE hits <> 2;
