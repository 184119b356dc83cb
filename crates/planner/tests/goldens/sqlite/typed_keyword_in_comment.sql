CREATE TABLE users (id INTEGER PRIMARY KEY, age INTEGER, "current_date" TEXT);
INSERT INTO users VALUES (1, NULL, '2020-01-01');
-- change
-- lockstep: revert UPDATE users SET age = NULL
UPDATE users SET /* not from 'now' */ age = length("current_date");
