-- The key would take 'x' beside 'X'.
-- refused: cannot carry `unique (a collate nocase)` over
CREATE TABLE t (id INTEGER PRIMARY KEY, a TEXT, junk TEXT NOT NULL, UNIQUE (a COLLATE NOCASE));
-- change
ALTER TABLE t DROP COLUMN junk;
