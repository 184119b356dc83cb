-- A guard that reads the column through a helper would not see writes of the new name.
-- refused: public.unchanged
CREATE TABLE accounts (id int PRIMARY KEY, level text);
CREATE FUNCTION unchanged(a accounts, b accounts) RETURNS bool LANGUAGE sql AS $$ SELECT a.level = b.level $$;
CREATE FUNCTION guard() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ASSERT unchanged(OLD, NEW); RETURN NEW; END $$;
CREATE TRIGGER guard BEFORE UPDATE ON accounts FOR EACH ROW EXECUTE FUNCTION guard();
-- change
ALTER TABLE accounts RENAME level TO tier;
