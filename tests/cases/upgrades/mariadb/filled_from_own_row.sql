-- A new column is filled from its own row, also in the rows that the old release inserts.
CREATE TABLE vaults (id int PRIMARY KEY, env varchar(10) NOT NULL);
INSERT INTO vaults VALUES (1, 'live'), (2, 'test');
-- file
ALTER TABLE vaults ADD COLUMN host varchar(10);
UPDATE vaults SET host = CASE env WHEN 'live' THEN 'main' ELSE 'dev' END WHERE host IS NULL;
ALTER TABLE vaults MODIFY host varchar(10) NOT NULL;
-- both releases
INSERT INTO vaults (id, env) VALUES (3, 'live');
INSERT INTO vaults (id, env, host) VALUES (4, 'live', 'own');
-- nowhere
SELECT 1 FROM DUAL WHERE (SELECT group_concat(host ORDER BY id) FROM vaults) <> 'main,dev,main,own';
