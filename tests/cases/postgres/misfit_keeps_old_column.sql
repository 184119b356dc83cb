-- A value that makes the expression fail is accepted, and keeps the old column from being hidden.
-- blocked later: fits integer
CREATE TABLE parts (id int PRIMARY KEY, code text);
INSERT INTO parts VALUES (1, '7');
-- change
-- lockstep: as number using trim(code)::int back number::text
ALTER TABLE parts ALTER COLUMN code TYPE int;
-- meanwhile
INSERT INTO parts (id, code) VALUES (2, 'none');
