-- With foreign keys on, the drop would delete the users. It cannot move behind their rebuild.
-- refused: a foreign key of table users references
CREATE TABLE groups (id integer PRIMARY KEY);
CREATE TABLE users (id integer PRIMARY KEY, group_id integer REFERENCES groups (id) ON DELETE CASCADE);
-- file
DROP TABLE groups;
ALTER TABLE users DROP group_id;
