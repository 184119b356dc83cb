CREATE TABLE users (id int PRIMARY KEY, boss int, CONSTRAINT of_boss FOREIGN KEY (boss) REFERENCES users (id) ON DELETE CASCADE);
-- change
ALTER TABLE users ADD twice int AS (id * 2) STORED;
