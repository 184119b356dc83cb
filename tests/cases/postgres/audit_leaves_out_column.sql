-- A trigger and a view leave a secret out of the row, which has it twice for a while: the plan names both.
-- hazard: public.audit() may remove public.users.pin from a whole row
-- hazard: public.profiles may remove public.users.pin from a whole row
CREATE TABLE users (id int PRIMARY KEY, pin int);
CREATE TABLE trail (entry jsonb);
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO trail VALUES (to_jsonb(NEW) - 'pin'); RETURN NULL; END $$;
CREATE TRIGGER audited AFTER UPDATE ON users FOR EACH ROW EXECUTE FUNCTION audit();
CREATE VIEW profiles AS SELECT to_jsonb(one) - 'pin' AS profile FROM users AS one;
-- change
ALTER TABLE users RENAME pin TO code;
