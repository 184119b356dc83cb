-- A trigger's function uses a renamed table and a renamed column. It is replaced before either old name goes.
CREATE TABLE firm (id int PRIMARY KEY);
CREATE TABLE link (id int PRIMARY KEY, firm_id int);
CREATE FUNCTION check_link() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM FROM firm WHERE id = NEW.firm_id; RETURN NEW; END $$;
CREATE TRIGGER checks BEFORE INSERT ON link FOR EACH ROW EXECUTE FUNCTION check_link();
INSERT INTO firm VALUES (1);
-- file
ALTER TABLE firm RENAME TO biz;
ALTER TABLE link RENAME firm_id TO biz_id;
CREATE OR REPLACE FUNCTION check_link() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM FROM biz WHERE id = NEW.biz_id; RETURN NEW; END $$;
-- both releases
INSERT INTO link (id, firm_id) VALUES (1, 1);
INSERT INTO link (id, biz_id) VALUES (2, 1);
-- nowhere
SELECT * FROM link WHERE biz_id IS DISTINCT FROM 1;
