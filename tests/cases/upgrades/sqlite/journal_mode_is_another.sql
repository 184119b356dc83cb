-- No other mode can be set.
-- refused: PRAGMA journal_mode
CREATE TABLE users (id integer PRIMARY KEY);
-- file
PRAGMA journal_mode = DELETE;
