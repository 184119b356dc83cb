-- A second type, a detour through text and a rename exchange one label for another.
CREATE TYPE state AS ENUM ('a', 'b', 'x');
CREATE TABLE jobs (id int PRIMARY KEY, state state NOT NULL DEFAULT 'a', options jsonb);
INSERT INTO jobs VALUES (1, 'a'), (2, 'b');
-- file
CREATE TYPE next_state AS ENUM ('a', 'c', 'b');
ALTER TABLE jobs ALTER state DROP DEFAULT, ALTER state TYPE text USING state::text;
DROP TYPE state;
ALTER TYPE next_state RENAME TO state;
ALTER TABLE jobs ALTER state TYPE state USING state::text::state, ALTER state SET DEFAULT 'a';
ALTER TABLE jobs ALTER options SET DEFAULT '{}'::jsonb;
-- both releases
INSERT INTO jobs VALUES (3, 'c'), (4, DEFAULT);
-- nowhere
SELECT 1 FROM jobs HAVING string_agg(state::text, '' ORDER BY id) <> 'abca';
