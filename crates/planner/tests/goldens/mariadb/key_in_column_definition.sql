CREATE TABLE tags (id int NOT NULL, name varchar(9), UNIQUE KEY once (id)) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
INSERT INTO tags VALUES (1, 'a'), (2, 'b');
-- change
ALTER TABLE tags MODIFY id int NOT NULL PRIMARY KEY;
