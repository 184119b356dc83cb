CREATE TABLE posts (id int PRIMARY KEY, body text, views int, FULLTEXT words (body));
-- change
ALTER TABLE posts DROP COLUMN views;
