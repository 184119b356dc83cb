-- The new release gets its room, its label and its default at once, although each MODIFY waits for the old one.
CREATE TABLE books (id int PRIMARY KEY, title varchar(5) DEFAULT 'none', state enum('a', 'b'), stars int DEFAULT 1);
-- file
ALTER TABLE books MODIFY title varchar(20), MODIFY state enum('a', 'b', 'c') NOT NULL;
-- file
ALTER TABLE books MODIFY stars bigint DEFAULT 2;
-- both releases
INSERT INTO books (id, title, state) VALUES (1, 'a longer title', 'c');
INSERT INTO books (id, state, stars) VALUES (2, 'a', 5);
-- nowhere
SELECT 1 FROM books HAVING NOT GROUP_CONCAT(title, stars ORDER BY id) <=> 'a longer title2,none5';
