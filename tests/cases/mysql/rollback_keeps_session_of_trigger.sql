-- A trigger and a procedure that come back in a rollback are read as they were before.
CREATE TABLE notes (id int NOT NULL PRIMARY KEY, bytes varbinary(9));
-- owner: SET NAMES latin1; SET sql_mode = 'ANSI'; CREATE TRIGGER fill BEFORE INSERT ON notes FOR EACH ROW SET NEW."bytes" = 'é' || '!'
-- owner: SET sql_mode = 'ANSI'; CREATE PROCEDURE "tidy"() DELETE FROM "notes"

-- change
DROP TRIGGER fill;
DROP PROCEDURE tidy;

-- back
SELECT COLLATION_CONNECTION FROM information_schema.TRIGGERS WHERE TRIGGER_SCHEMA = DATABASE() AND TRIGGER_NAME = 'fill' AND COLLATION_CONNECTION <> 'latin1_swedish_ci';
