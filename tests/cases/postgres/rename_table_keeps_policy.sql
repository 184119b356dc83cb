-- The old name of a table shows only the rows that its policies allow.
-- since: 15

CREATE TABLE staff (id int PRIMARY KEY);
INSERT INTO staff VALUES (1), (2);
CREATE POLICY first ON staff USING (id = 1);
ALTER TABLE staff ENABLE ROW LEVEL SECURITY;

-- change
ALTER TABLE staff RENAME TO people;

-- meanwhile
SELECT 1 / (count(*) = 1)::int FROM staff;
