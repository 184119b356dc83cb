CREATE TABLE users (id bigint PRIMARY KEY, name text);
INSERT INTO users (id, name) VALUES (1, 'Ann'), (2, 'Bob');
-- change
CREATE INDEX users_name ON users (name) TABLESPACE pg_default;
CREATE INDEX users_sorted ON users (name COLLATE "C" text_pattern_ops DESC) WITH (fillfactor = 80);
ALTER TABLE users ADD UNIQUE (name) WITH (fillfactor = 70);
ALTER TABLE users ADD UNIQUE (id) INCLUDE (name) WITH (fillfactor = 60) USING INDEX TABLESPACE pg_default DEFERRABLE;
