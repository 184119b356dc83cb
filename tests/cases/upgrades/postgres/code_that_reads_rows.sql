-- What code does with the application's rows differs between nodes, so it is not recorded.
-- refused: line 1
CREATE TABLE visit (id int PRIMARY KEY);
INSERT INTO visit VALUES (1);
-- file
DO $$ BEGIN IF NOT EXISTS (SELECT 1 FROM visit) THEN DROP TABLE visit; END IF; END $$;
