-- A column gets more room in place, although its unique key stays for the old release.
-- no hazard: unique_gap
CREATE TABLE token (id int NOT NULL PRIMARY KEY, secret varchar(20) NOT NULL CONSTRAINT token_secret UNIQUE);
CREATE INDEX token_like ON token (secret varchar_pattern_ops);
INSERT INTO token VALUES (1, 'a'), (2, 'A');
-- file
ALTER TABLE token ADD COLUMN checksum varchar(64);
ALTER TABLE token DROP CONSTRAINT token_secret;
ALTER TABLE token ALTER COLUMN secret TYPE text USING secret::text;
DROP INDEX IF EXISTS token_like;
UPDATE token SET checksum = md5(secret);
ALTER TABLE token ALTER COLUMN checksum SET NOT NULL;
ALTER TABLE token ADD CONSTRAINT token_checksum UNIQUE (checksum);
-- both releases
INSERT INTO token (id, secret) VALUES (3, 'b') ON CONFLICT (secret) DO NOTHING;
INSERT INTO token (id, secret, checksum) VALUES (4, repeat('c', 99), 'c');
