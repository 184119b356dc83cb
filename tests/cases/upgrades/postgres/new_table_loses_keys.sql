-- The keys of a new table go before the deployment.
-- no hazard: on_conflict_fails
CREATE TABLE books (id integer PRIMARY KEY);
-- file
CREATE TABLE loans (id integer PRIMARY KEY, book integer NOT NULL, reader integer UNIQUE);
-- file
ALTER TABLE loans DROP CONSTRAINT loans_reader_key;
ALTER TABLE loans DROP CONSTRAINT loans_pkey, ADD PRIMARY KEY (book);
-- both releases
INSERT INTO loans VALUES (1, 1, 1), (1, 2, 1);
