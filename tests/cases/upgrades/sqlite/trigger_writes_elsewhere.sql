-- No journal could take the audit rows back.
-- hazard: irreversible
-- advice: may write other rows
CREATE TABLE users (id integer PRIMARY KEY, mail text);
CREATE TABLE audit (user_id integer);
CREATE TRIGGER noted AFTER UPDATE ON users BEGIN INSERT INTO audit VALUES (NEW.id); END;
INSERT INTO users VALUES (1, 'A');
-- file
UPDATE users SET mail = lower(mail);
