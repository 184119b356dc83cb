-- The remedy for a stored generated column.
CREATE TABLE item (id int PRIMARY KEY, price int);
INSERT INTO item VALUES (1, 10);
-- file
ALTER TABLE item ADD COLUMN doubled int;
CREATE FUNCTION double_price() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.doubled := NEW.price * 2; RETURN NEW; END $$;
CREATE TRIGGER double_price BEFORE INSERT OR UPDATE ON item FOR EACH ROW EXECUTE FUNCTION double_price();
-- lockstep: run before
UPDATE item SET doubled = price * 2;
-- both releases
INSERT INTO item (id, price) VALUES (2, 20);
-- nowhere
SELECT * FROM item WHERE doubled IS DISTINCT FROM price * 2;
