-- All that uses a renamed column goes on, under both names.

CREATE TABLE people (id int PRIMARY KEY, first text NOT NULL, last text, age int DEFAULT 5 CHECK (age > 0), whole text GENERATED ALWAYS AS (first || ' ' || coalesce(last, '')) STORED);
CREATE INDEX people_lower ON people (lower(first)) WHERE first <> 'x';
CREATE UNIQUE INDEX people_first ON people (first);
CREATE STATISTICS people_stat ON first, last FROM people;
CREATE VIEW names AS SELECT id, first FROM people;
CREATE MATERIALIZED VIEW names_kept AS SELECT first, count(*) FROM people GROUP BY first;
ALTER TABLE people ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON people USING (first <> 'secret') WITH CHECK (first <> 'secret');
INSERT INTO people (id, first, last) VALUES (1, 'a', 'b'), (2, 'c', NULL);

-- change
ALTER TABLE people RENAME COLUMN first TO "given Name";

-- meanwhile
INSERT INTO people (id, first) VALUES (3, 'd') ON CONFLICT (first) DO UPDATE SET last = 'x';
INSERT INTO people (id, "given Name") VALUES (4, 'd') ON CONFLICT ("given Name") DO UPDATE SET last = 'y';
UPDATE people SET "given Name" = 'e' WHERE id = 1;
UPDATE names SET first = 'f' WHERE id = 2;
INSERT INTO people VALUES (5, 'g', 'h');

-- afterwards
INSERT INTO people VALUES (6, 'i', 'j');
-- owner: REFRESH MATERIALIZED VIEW names_kept;

-- nowhere
SELECT * FROM people WHERE whole <> "given Name" || ' ' || coalesce(last, '');
SELECT 1 WHERE (SELECT string_agg("given Name", ',' ORDER BY id) FROM people) <> 'e,f,d,g,i';
SELECT * FROM people WHERE id = 3 AND last <> 'y';
