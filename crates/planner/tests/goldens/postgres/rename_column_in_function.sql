CREATE TABLE orgs (id int PRIMARY KEY, n int NOT NULL DEFAULT 0);
CREATE FUNCTION bump(one int) RETURNS void LANGUAGE plpgsql AS $$ BEGIN UPDATE orgs SET n = n + 1 WHERE id = one; END $$;
INSERT INTO orgs (id) VALUES (1), (2);
CREATE INDEX orgs_by_n ON orgs (n);
-- change
ALTER TABLE orgs RENAME COLUMN n TO links;
ALTER INDEX orgs_by_n RENAME TO orgs_by_links;
CREATE OR REPLACE FUNCTION bump(one int) RETURNS void LANGUAGE plpgsql AS $$ BEGIN UPDATE orgs SET links = links + 1 WHERE id = one; END $$;
