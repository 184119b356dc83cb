-- A code block cannot be repeated for single rows, so a later write raises a question.
-- late rows: keep
CREATE TABLE users (id int PRIMARY KEY, mail text);
INSERT INTO users VALUES (1, 'A');
-- file
-- lockstep: irreversible
DO $$ DECLARE one record; BEGIN FOR one IN SELECT * FROM users LOOP UPDATE users SET mail = lower(mail) WHERE id = one.id; END LOOP; END $$;
-- both releases
UPDATE users SET mail = 'B';
