-- A new type keeps CLUSTER ON and the comments of the keys, and so does a rollback.

CREATE TABLE fruits (id int PRIMARY KEY);
CREATE TABLE boxes (id int PRIMARY KEY, fruit int REFERENCES fruits, size int);
CREATE INDEX by_size ON boxes (size);
ALTER TABLE fruits CLUSTER ON fruits_pkey;
ALTER TABLE boxes CLUSTER ON by_size;
COMMENT ON CONSTRAINT fruits_pkey ON fruits IS 'kept: the key''s';
COMMENT ON INDEX fruits_pkey IS 'kept: the index';
COMMENT ON CONSTRAINT boxes_fruit_fkey ON boxes IS 'kept: the child';

-- change
ALTER TABLE fruits ALTER COLUMN id TYPE bigint;
ALTER TABLE boxes ALTER COLUMN size TYPE bigint;

-- nowhere
SELECT * FROM pg_index WHERE indexrelid IN ('public.fruits_pkey'::regclass, 'public.by_size'::regclass) AND NOT indisclustered;
SELECT count(*) FROM pg_description WHERE description LIKE 'kept: %' HAVING count(*) <> 3;

-- back
SELECT * FROM pg_index WHERE indexrelid IN ('public.fruits_pkey'::regclass, 'public.by_size'::regclass) AND NOT indisclustered;
SELECT count(*) FROM pg_description WHERE description LIKE 'kept: %' HAVING count(*) <> 3;
