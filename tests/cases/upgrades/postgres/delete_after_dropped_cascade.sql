-- The key that would cascade is gone before the DELETE, so the members stay.
CREATE TABLE role (name text PRIMARY KEY, is_global boolean NOT NULL);
CREATE TABLE member (id int PRIMARY KEY, role_name text CONSTRAINT of_role REFERENCES role ON DELETE CASCADE);
INSERT INTO role VALUES ('admin', true), ('guest', false);
INSERT INTO member VALUES (1, 'admin'), (2, 'guest');
-- file
ALTER TABLE member DROP CONSTRAINT of_role, DROP COLUMN role_name;
DELETE FROM role WHERE NOT is_global;
