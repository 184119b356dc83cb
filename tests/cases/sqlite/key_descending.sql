-- The key would become the rowid.
-- refused: cannot carry `id primary key desc` over
CREATE TABLE t (id INTEGER PRIMARY KEY DESC, junk TEXT NOT NULL);
-- change
ALTER TABLE t DROP COLUMN junk;
