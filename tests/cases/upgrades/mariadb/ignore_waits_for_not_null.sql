-- IGNORE gives a required column its implicit value, and an optional one NULL.
-- gap: depends_on_late_step
CREATE TABLE users (id int NOT NULL PRIMARY KEY, nick varchar(20), seen datetime ON UPDATE CURRENT_TIMESTAMP);
INSERT INTO users VALUES (1, 'a', '2020-01-01'), (2, 'b', '2020-01-02');
-- file
ALTER TABLE users MODIFY nick varchar(20) NOT NULL;
INSERT IGNORE INTO users (id) VALUES (3);
