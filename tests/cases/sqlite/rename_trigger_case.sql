-- A trigger belongs to its table, however it spells it.
-- refused: trigger `noted` would fire
CREATE TABLE Users (id INTEGER PRIMARY KEY, a TEXT);
CREATE TABLE log (id INTEGER);
CREATE TRIGGER noted AFTER UPDATE ON users BEGIN INSERT INTO log VALUES (NEW.id); END;
-- change
ALTER TABLE Users RENAME COLUMN a TO b;
