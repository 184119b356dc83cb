-- A join that may find several rows is no lookup: one of their values would be picked.
-- gap: name_still_in_use
CREATE TABLE users (id integer PRIMARY KEY);
CREATE TABLE phones (id integer PRIMARY KEY, owner integer, digits text);
-- file
CREATE TABLE users_2 (id integer PRIMARY KEY, phone text);
INSERT INTO users_2 (id, phone) SELECT u.id, p.digits FROM users u LEFT JOIN phones p ON p.owner = u.id;
DROP TABLE users;
ALTER TABLE users_2 RENAME TO users;
