-- The old column, while it is kept, has lost a part of a value by a person's own way back: the rollback stops before it has its name again.
-- no way back: every value of public.misc.amount is in both columns
CREATE TABLE misc (id serial PRIMARY KEY, amount int);
INSERT INTO misc (amount) VALUES (1);
-- change
-- lockstep: as amount using amount::numeric(12,2) back round(amount)::int
ALTER TABLE misc ALTER COLUMN amount TYPE numeric(12,2);
-- kept
INSERT INTO misc (amount) VALUES (1.50);
