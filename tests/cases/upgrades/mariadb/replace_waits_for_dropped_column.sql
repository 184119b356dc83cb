-- REPLACE would clear a column that the old release still reads.
-- gap: depends_on_late_step
CREATE TABLE users (id int NOT NULL PRIMARY KEY, nick varchar(20), seen datetime);
INSERT INTO users VALUES (1, 'a', '2020-01-01'), (2, 'b', '2020-01-02');
-- file
ALTER TABLE users DROP COLUMN nick;
REPLACE INTO users (id) VALUES (1);
