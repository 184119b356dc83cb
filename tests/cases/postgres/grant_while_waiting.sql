-- A right that is granted while a new type waits for approval survives the swap.
CREATE TABLE items (id int PRIMARY KEY, amount int);
-- change
ALTER TABLE items ALTER amount TYPE bigint;
-- meanwhile
-- owner: GRANT UPDATE (amount) ON items TO PUBLIC;
-- nowhere
SELECT 1 WHERE NOT has_column_privilege('public', 'items', 'amount', 'UPDATE');
