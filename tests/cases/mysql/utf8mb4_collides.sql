-- Texts that utf8mb4 takes for the same stop the change before its first step.
-- blocked: have the same mail in utf8mb4_0900_ai_ci
CREATE TABLE t (id int PRIMARY KEY, mail varchar(50), UNIQUE (mail)) CHARSET = utf8mb3;
INSERT INTO t VALUES (1, 'maße'), (2, 'masse');
-- change
ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4;
