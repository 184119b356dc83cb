CREATE TABLE orgs (id int PRIMARY KEY, n int NOT NULL DEFAULT 0);
CREATE TABLE teams (id int PRIMARY KEY, n int NOT NULL DEFAULT 0);
CREATE FUNCTION bump() RETURNS void LANGUAGE plpgsql AS $$ BEGIN UPDATE teams SET n = n + 1 WHERE id IN (SELECT id FROM orgs); END $$;
INSERT INTO orgs (id) VALUES (1), (2);
-- change
ALTER TABLE orgs RENAME COLUMN n TO links;
