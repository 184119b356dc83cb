-- As an ordinary table, it would be skipped, and its drop would take the application's.
-- refused: already exists
CREATE TABLE item (id integer PRIMARY KEY);
-- file
CREATE TEMP TABLE IF NOT EXISTS item (id integer PRIMARY KEY);
