-- A new column is filled from its own row, and so are the old release's new rows. A later update of the source leaves it alone until the finish.
CREATE TABLE vaults (id int PRIMARY KEY, env text NOT NULL);
INSERT INTO vaults VALUES (1, 'live'), (2, 'test'), (3, 'test');
-- file
ALTER TABLE vaults ADD COLUMN host text;
UPDATE vaults SET host = CASE env WHEN 'live' THEN 'main' ELSE 'dev' END WHERE host IS NULL;
ALTER TABLE vaults ALTER COLUMN host SET NOT NULL;
CREATE UNIQUE INDEX vaults_host ON vaults (host, id);
-- both releases
INSERT INTO vaults (id, env) VALUES (4, 'live');
UPDATE vaults SET env = 'live' WHERE id = 2;
INSERT INTO vaults (id, env, host) VALUES (5, 'live', 'own');
UPDATE vaults SET env = 'test' WHERE id = 5;
-- nowhere
SELECT 1 WHERE (SELECT string_agg(host, ' ' ORDER BY id) FROM vaults) IS DISTINCT FROM 'main dev dev main own';
