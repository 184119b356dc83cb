-- Both releases write the source, so a write to it leaves the new column alone.
-- hazard: late_rows_follow
CREATE TABLE users (id int PRIMARY KEY, prefs jsonb NOT NULL);
INSERT INTO users VALUES (1, '{"theme": "dark"}'), (2, '{}');
-- file
ALTER TABLE users ADD theme text;
UPDATE users SET theme = prefs ->> 'theme' WHERE prefs ? 'theme';
-- both releases
UPDATE users SET prefs = '{}';
-- nowhere
SELECT 1 WHERE (SELECT array_agg(theme ORDER BY id) FROM users) IS DISTINCT FROM ARRAY['dark', NULL];
