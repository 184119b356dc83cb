-- only: mariadb
-- hazard: violations_fail
CREATE TABLE policy (id int PRIMARY KEY, rules longtext) DEFAULT CHARSET=utf8mb4;
INSERT INTO policy VALUES (1, '{"a": 1}'), (2, NULL);
-- file
ALTER TABLE policy CHANGE rules rules JSON;
-- both releases
INSERT INTO policy VALUES (3, '[1]');
-- nowhere
SELECT * FROM policy WHERE id = 3 AND rules <> '[1]';
