-- The fill of a renamed column would move a timestamp that still has ON UPDATE.
-- gap: depends_on_late_step
CREATE TABLE users (id int NOT NULL PRIMARY KEY, nick varchar(20), seen datetime ON UPDATE CURRENT_TIMESTAMP);
INSERT INTO users VALUES (1, 'a', '2020-01-01'), (2, 'b', '2020-01-02');
-- file
ALTER TABLE users MODIFY seen datetime;
ALTER TABLE users RENAME COLUMN nick TO login;
