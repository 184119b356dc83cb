-- A unique text becomes utf8mb4.
-- one way
-- keeps: utf8mb4_0900_ai_ci
CREATE TABLE t (id int PRIMARY KEY, mail varchar(50), UNIQUE (mail)) CHARSET = utf8mb3;
INSERT INTO t VALUES (1, 'maße'), (2, 'mase2');
-- change
ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4;
