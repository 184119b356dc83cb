-- The server may have made this index, and would then replace it if the new key came before the rename.
-- gap: depends_on_late_step
CREATE TABLE teams (id int PRIMARY KEY);
CREATE TABLE users (id int PRIMARY KEY, team int NOT NULL, KEY by_team (team),
  CONSTRAINT old_key FOREIGN KEY (team) REFERENCES teams (id) ON DELETE CASCADE);
-- file
ALTER TABLE users DROP FOREIGN KEY old_key;
ALTER TABLE users CHANGE COLUMN team team_id int NOT NULL;
ALTER TABLE users ADD CONSTRAINT new_key FOREIGN KEY (team_id) REFERENCES teams (id) ON DELETE CASCADE;
-- file
ALTER TABLE users RENAME TO people;
