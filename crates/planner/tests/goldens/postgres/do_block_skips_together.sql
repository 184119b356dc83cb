CREATE TABLE users (id int PRIMARY KEY, age int);
INSERT INTO users VALUES (1, 30);
-- change
DO $$
BEGIN
    IF NOT EXISTS (SELECT 1 FROM information_schema.columns WHERE table_name = 'users' AND column_name = 'age') THEN
        ALTER TABLE users ADD COLUMN age int;
        UPDATE users SET age = 0;
    END IF;
END $$;
