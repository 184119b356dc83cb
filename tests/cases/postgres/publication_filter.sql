-- A publication that filters rows by the column, or names it, goes on through a rename.
-- since: 15

CREATE TABLE events (id int PRIMARY KEY, kind text NOT NULL, body text);
ALTER TABLE events REPLICA IDENTITY FULL;
CREATE PUBLICATION loud FOR TABLE events WHERE (kind = 'loud');
INSERT INTO events VALUES (1, 'loud', 'x');

-- change
ALTER TABLE events RENAME COLUMN kind TO sort;

-- meanwhile
INSERT INTO events VALUES (2, 'quiet', 'y');

-- nowhere
SELECT 1 WHERE (SELECT pg_get_expr(prqual, prrelid) FROM pg_publication_rel) <> '(sort = ''loud''::text)';
