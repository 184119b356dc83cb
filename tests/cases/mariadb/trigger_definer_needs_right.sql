-- A table is not copied while its trigger could not keep its definer.
-- blocked: GRANT SET USER ON *.* TO
-- administrator: REVOKE SET USER ON *.* FROM lockstep@'127.0.0.1';
CREATE TABLE t (id int PRIMARY KEY, v int);
CREATE TRIGGER twice BEFORE UPDATE ON t FOR EACH ROW SET NEW.v = NEW.v * 2;

-- change
ALTER TABLE t MODIFY id bigint NOT NULL;
