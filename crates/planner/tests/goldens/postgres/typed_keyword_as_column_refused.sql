CREATE TABLE visits (id int PRIMARY KEY, "where" text, seen timestamptz);
INSERT INTO visits VALUES (1, NULL, NULL);
-- change
UPDATE visits SET "where" = 'home', seen = now();
