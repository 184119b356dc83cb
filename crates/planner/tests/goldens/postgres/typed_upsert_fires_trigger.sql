CREATE TABLE users (id int PRIMARY KEY, "first name" text, age int);
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NEW; END $$;
CREATE TRIGGER renamed AFTER UPDATE OF "first name" ON users FOR EACH ROW EXECUTE FUNCTION audit();
CREATE TRIGGER aged AFTER UPDATE OF age ON users FOR EACH ROW EXECUTE FUNCTION audit();
INSERT INTO users VALUES (1, 'Ann', 30);
-- change
-- lockstep: revert UPDATE users SET "first name" = 'Ann' WHERE id = 1
INSERT INTO users VALUES (1, 'Anna', 30) ON CONFLICT (id) DO UPDATE SET "first name" = excluded."first name";
-- lockstep: revert UPDATE users SET "first name" = 'Anna' WHERE id = 1
UPDATE users SET "first name" = 'set age = 31' WHERE age = 30;
