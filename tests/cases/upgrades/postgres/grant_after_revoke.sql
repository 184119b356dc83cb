-- A right that is taken and given again is there in the end.
-- gap: depends_on_late_step
CREATE TABLE person (id int NOT NULL PRIMARY KEY, a int NOT NULL, b int);
INSERT INTO person VALUES (1, 10, 100), (2, 20, 200);
GRANT SELECT, UPDATE ON person TO shop_second;
-- file
REVOKE ALL ON person FROM shop_second;
-- file
GRANT SELECT ON person TO shop_second;
