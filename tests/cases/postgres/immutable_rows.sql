-- A trigger that forbids updates does not stop a new type: nobody updates a row.
-- since: 15

CREATE TABLE ledger (id int PRIMARY KEY, amount int NOT NULL);
CREATE FUNCTION fixed() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE EXCEPTION 'never'; END $$;
CREATE TRIGGER ledger_fixed BEFORE UPDATE OR DELETE ON ledger FOR EACH ROW EXECUTE FUNCTION fixed();
INSERT INTO ledger VALUES (1, 10), (2, 20);
-- administrator: GRANT SET ON PARAMETER session_replication_role TO lockstep;

-- change
ALTER TABLE ledger ALTER COLUMN amount TYPE bigint;
