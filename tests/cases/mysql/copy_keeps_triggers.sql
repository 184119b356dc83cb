-- The triggers of a copied table keep their definer, their mode and their order.
CREATE TABLE log (v int, who varchar(99), other int NOT NULL);
-- administrator: CREATE USER auditor@localhost;
-- administrator: GRANT ALL ON * TO auditor@localhost;
CREATE TABLE t (id int PRIMARY KEY, v int, mode varchar(200));
INSERT INTO t VALUES (1, 0, NULL);
CREATE TRIGGER twice BEFORE UPDATE ON t FOR EACH ROW SET NEW.v = NEW.v * 2;
CREATE TRIGGER more BEFORE UPDATE ON t FOR EACH ROW SET NEW.v = NEW.v + 1, NEW.mode = @@sql_mode;
-- administrator: SET sql_mode = ''; CREATE DEFINER = auditor@localhost TRIGGER noted AFTER UPDATE ON t FOR EACH ROW INSERT INTO log (v, who) VALUES (NEW.v, CURRENT_USER());

-- change
ALTER TABLE t MODIFY id bigint NOT NULL;

-- always
UPDATE t SET v = 5;

-- nowhere
SELECT * FROM log WHERE who <> 'auditor@localhost' OR v <> 11;
SELECT * FROM t WHERE mode <> @@global.sql_mode;

-- one way
