CREATE TABLE orgs (id int PRIMARY KEY, n int NOT NULL DEFAULT 0);
CREATE FUNCTION bump(one int) RETURNS void LANGUAGE plpgsql AS $$ BEGIN UPDATE orgs SET n = n + 1 WHERE id = one; END $$;
INSERT INTO orgs (id) VALUES (1), (2);
-- change
ALTER TABLE orgs RENAME TO teams;
CREATE OR REPLACE FUNCTION bump(one int) RETURNS void LANGUAGE plpgsql AS $$ BEGIN UPDATE teams SET n = n + 1 WHERE id = one; END $$;
