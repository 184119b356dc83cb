CREATE TABLE orgs (id int PRIMARY KEY, n int NOT NULL DEFAULT 0);
CREATE FUNCTION bump(one int) RETURNS void LANGUAGE plpgsql AS $$ BEGIN UPDATE orgs SET n = n + 1 WHERE id = one; END $$;
INSERT INTO orgs (id) VALUES (1), (2);
-- change
ALTER TABLE orgs RENAME COLUMN n TO links;
CREATE FUNCTION increment() RETURNS int LANGUAGE sql AS $$ SELECT 1 $$;
CREATE OR REPLACE FUNCTION bump(one int) RETURNS void LANGUAGE plpgsql AS $$ BEGIN UPDATE orgs SET links = links + increment() WHERE id = one; END $$;
