CREATE TABLE users (id bigint PRIMARY KEY, name text NOT NULL);
INSERT INTO users (id, name) VALUES (1, 'Ann'), (2, 'Bob'), (3, 'Cy');
-- change
ALTER TABLE users ADD COLUMN score int NOT NULL DEFAULT random() * 0 + 2.6;
ALTER TABLE users ADD COLUMN code varchar(12) DEFAULT left('abcdefghijklmn', (random() * 0)::int + 12);
ALTER TABLE users ADD COLUMN price numeric(12, 2) DEFAULT random() * 0 + 1.005, ADD COLUMN seen timestamptz(0) DEFAULT to_timestamp(random() * 0 + 0.6);
