-- The index exists but is invalid: rebuild it.
-- one way

CREATE TABLE people (id int PRIMARY KEY, handle text);
INSERT INTO people VALUES (1, 'a'), (2, 'b');
CREATE UNIQUE INDEX people_handle ON people (handle);
-- administrator: UPDATE pg_index SET indisvalid = false WHERE indexrelid = 'people_handle'::regclass;

-- change
CREATE UNIQUE INDEX CONCURRENTLY IF NOT EXISTS people_handle ON people (handle);

-- nowhere
SELECT 1 FROM pg_index WHERE indrelid = 'people'::regclass AND NOT indisvalid;
SELECT 1 FROM pg_index WHERE indexrelid = 'people_handle'::regclass AND NOT indisunique;
