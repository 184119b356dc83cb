-- Row security that a table gets while it has two names holds under the old one too.
-- since: 15
-- one way

CREATE TABLE staff (id int PRIMARY KEY);
INSERT INTO staff VALUES (1), (2);

-- change
ALTER TABLE staff RENAME TO people;

-- meanwhile
-- owner: ALTER TABLE people ENABLE ROW LEVEL SECURITY;
SELECT 1 / (count(*) = 0)::int FROM staff;
-- owner: ALTER TABLE people DISABLE ROW LEVEL SECURITY;
