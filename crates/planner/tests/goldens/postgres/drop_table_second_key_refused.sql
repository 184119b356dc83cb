CREATE TABLE users (id bigint PRIMARY KEY, name text NOT NULL);
INSERT INTO users VALUES (1, 'Ann');
CREATE TABLE notes (id bigint PRIMARY KEY, author bigint REFERENCES users);
CREATE TABLE orders (id bigint PRIMARY KEY, buyer bigint REFERENCES users);
-- change
DROP TABLE users, notes;
