CREATE TABLE kinds (name text PRIMARY KEY, size int);
INSERT INTO kinds (name) VALUES ('int4'), ('nothing');
-- change
CREATE TABLE languages (name text PRIMARY KEY);
INSERT INTO languages SELECT lanname FROM pg_language WHERE lanname = 'sql';
CREATE VIEW sessions AS SELECT pid, state FROM pg_stat_activity;
-- lockstep: revert UPDATE kinds SET size = NULL
UPDATE kinds SET size = typlen FROM pg_type WHERE typname = kinds.name;
