-- A function that was only replaced must still be dropped.
-- no hazard: superseded
CREATE FUNCTION fee(a int) RETURNS int LANGUAGE sql AS 'SELECT a';
-- file
CREATE OR REPLACE FUNCTION fee(a int) RETURNS int LANGUAGE sql AS 'SELECT a + 0';
-- file
DROP FUNCTION fee(int);
-- both releases
SELECT fee(1);
