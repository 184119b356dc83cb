CREATE TYPE mood AS ENUM ('sad', 'ok');
CREATE TABLE users (id bigint PRIMARY KEY, feels mood NOT NULL DEFAULT 'ok');
INSERT INTO users (id, feels) VALUES (1, 'sad'), (2, 'ok');
-- change
ALTER TYPE mood RENAME VALUE 'ok' TO 'fine';
