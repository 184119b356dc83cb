-- The triggers of a copied table keep their definer, their mode and their order.
-- administrator: CREATE DATABASE IF NOT EXISTS definer_audit;
-- administrator: CREATE TABLE definer_audit.log (id int, who varchar(99), other int NOT NULL);
-- administrator: CREATE USER auditor@localhost;
-- administrator: GRANT ALL ON definer_audit.* TO auditor@localhost;
-- administrator: GRANT ALL ON * TO auditor@localhost;
CREATE TABLE t (id int PRIMARY KEY, v int);
INSERT INTO t VALUES (1, 0);
CREATE TRIGGER twice BEFORE UPDATE ON t FOR EACH ROW SET NEW.v = NEW.v * 2;
CREATE TRIGGER more BEFORE UPDATE ON t FOR EACH ROW SET NEW.v = NEW.v + 1;
-- administrator: GRANT SELECT ON definer_audit.log TO shop_owner@'127.0.0.1';
-- administrator: SET sql_mode = ''; CREATE DEFINER = auditor@localhost TRIGGER noted AFTER UPDATE ON t FOR EACH ROW INSERT INTO definer_audit.log (id, who) VALUES (NEW.v, CURRENT_USER());

-- change
ALTER TABLE t MODIFY id bigint NOT NULL;

-- always
UPDATE t SET v = 5;

-- nowhere
SELECT * FROM definer_audit.log WHERE who <> 'auditor@localhost' OR id <> 11;
SELECT 1 FROM information_schema.TRIGGERS WHERE TRIGGER_SCHEMA = DATABASE() AND EVENT_OBJECT_TABLE = 't' AND DEFINER LIKE 'lockstep@%';

-- one way
