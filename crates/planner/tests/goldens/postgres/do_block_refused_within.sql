CREATE TABLE notes (id int PRIMARY KEY, kind text);
INSERT INTO notes VALUES (1, 'a');
-- change
DO $$
BEGIN
    IF NOT EXISTS (SELECT 1 FROM information_schema.columns WHERE table_name = 'notes' AND column_name = 'code') THEN
        ALTER TABLE notes ADD COLUMN code int NOT NULL;
    END IF;
END $$;
