-- Code is planned as the statements that it executes.
CREATE TABLE log_a (id int PRIMARY KEY, at date, old int);
CREATE TABLE log_b (id int PRIMARY KEY, at date);
INSERT INTO log_a VALUES (1, '2020-01-01', 5);
-- file
DO $$ DECLARE name text; BEGIN
    FOR name IN SELECT tablename FROM pg_tables WHERE tablename LIKE 'log\_%' ORDER BY 1 LOOP
        EXECUTE format('ALTER TABLE %I DROP COLUMN IF EXISTS old', name);
        EXECUTE format('CREATE INDEX %I ON %I (at)', name || '_at', name);
    END LOOP;
END $$;
-- file
ALTER TABLE log_a ADD COLUMN note text;
-- both releases
INSERT INTO log_a (id, old) VALUES (2, 6);
INSERT INTO log_a (id, note) VALUES (3, 'new');
