-- A required column takes a rebuild, whose copy lacks the dropped column.
-- gap: depends_on_late_step
-- rows: users 0
CREATE TABLE users (id integer PRIMARY KEY, nick text);
-- file
ALTER TABLE users DROP COLUMN nick;
ALTER TABLE users ADD COLUMN age integer NOT NULL;
