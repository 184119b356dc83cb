-- A loader that silences triggers still writes both forms of a column.
-- since: 15
CREATE TABLE stock (id int PRIMARY KEY, amount int);
INSERT INTO stock VALUES (1, 1);
-- change
ALTER TABLE stock ALTER COLUMN amount TYPE bigint;
-- meanwhile
-- administrator: GRANT SET ON PARAMETER session_replication_role TO shop_app
SET session_replication_role = replica;
UPDATE stock SET amount = 7;
INSERT INTO stock (id, amount) VALUES (2, 7);
RESET session_replication_role;
-- nowhere
SELECT id FROM stock WHERE amount IS DISTINCT FROM 7;
