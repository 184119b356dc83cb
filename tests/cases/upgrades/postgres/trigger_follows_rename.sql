-- A trigger reads and writes a column that is renamed. It works for both releases.
-- hazard: trigger_changes_later
CREATE TABLE person (id int PRIMARY KEY, mail text, size int);
CREATE FUNCTION tidy() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN NEW.mail := lower(NEW.mail); NEW.size := length(NEW.mail); RETURN NEW; END $$;
CREATE TRIGGER tidy BEFORE INSERT OR UPDATE ON person FOR EACH ROW EXECUTE FUNCTION tidy();
INSERT INTO person VALUES (1, 'A'), (2, 'B');
-- file
ALTER TABLE person RENAME COLUMN mail TO email;
CREATE OR REPLACE FUNCTION tidy() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN NEW.email := lower(NEW.email); NEW.size := length(NEW.email); RETURN NEW; END $$;
-- both releases
UPDATE person SET mail = 'OLD' WHERE id = 1;
UPDATE person SET email = 'NEWER' WHERE id = 2;
INSERT INTO person (id, mail) VALUES (3, 'CC');
INSERT INTO person (id, email) VALUES (4, 'DDDD');
SELECT 1 / (count(*) = 4)::int FROM person WHERE email = mail;
-- nowhere
SELECT 1 WHERE (SELECT string_agg(email || size, ' ' ORDER BY id) FROM person) IS DISTINCT FROM 'old3 newer5 cc2 dddd4';
