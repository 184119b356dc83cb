-- The drop of a column waits while it has a write that an UPDATE behind WITH has missed.
-- late rows: repeat
CREATE TABLE site (id int PRIMARY KEY, is_open bool);
INSERT INTO site VALUES (1, true);
-- file
ALTER TABLE site ADD COLUMN mode text NOT NULL DEFAULT 'open';
WITH wanted AS (SELECT id, CASE WHEN is_open THEN 'open' ELSE 'closed' END AS mode FROM site)
UPDATE site SET mode = wanted.mode FROM wanted WHERE wanted.id = site.id;
ALTER TABLE site DROP COLUMN is_open;
-- both releases
UPDATE site SET is_open = false;
-- waits for
UPDATE site SET is_open = true;
