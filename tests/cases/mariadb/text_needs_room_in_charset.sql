-- 40,000 letters with an accent fit a text in latin1, and not in utf8mb4.
-- refused: may take more bytes
CREATE TABLE posts (id int PRIMARY KEY, body text CHARSET latin1);
-- change
ALTER TABLE posts MODIFY body text CHARACTER SET utf8mb4;
