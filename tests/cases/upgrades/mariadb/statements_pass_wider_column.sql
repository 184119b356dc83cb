-- None of them depends on the column's type.
CREATE TABLE t (id int PRIMARY KEY, nick varchar(40), age int);
INSERT INTO t VALUES (1, 'a', 1);
-- file
ALTER TABLE t MODIFY nick varchar(255);
-- file
ALTER TABLE t ADD city varchar(20) AFTER nick;
INSERT INTO t (id, age, city) VALUES (2, 2, 'x');
ALTER TABLE t ADD UNIQUE KEY by_nick (nick, age);
-- both releases
INSERT INTO t (id, nick, age, city) VALUES (3, 'a', 1, 'y') ON DUPLICATE KEY UPDATE city = 'y';
-- nowhere
SELECT * FROM t WHERE NOT city <=> ELT(id, 'y', 'x');
