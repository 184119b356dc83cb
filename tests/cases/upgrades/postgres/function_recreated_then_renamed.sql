-- The old release calls a recreated function by its old name.
-- hazard: neither_name
CREATE FUNCTION fee(a int) RETURNS int LANGUAGE sql AS 'SELECT a';
-- file
DROP FUNCTION fee(int);
CREATE FUNCTION fee(a int, b int DEFAULT 0) RETURNS int LANGUAGE sql AS 'SELECT a + b';
-- file
ALTER FUNCTION fee(int, int) RENAME TO charge;
-- both releases
SELECT fee(1);
