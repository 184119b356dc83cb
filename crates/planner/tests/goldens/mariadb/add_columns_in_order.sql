CREATE TABLE items (id int PRIMARY KEY) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
INSERT INTO items (id) VALUES (1);
-- change
ALTER TABLE items ADD kind enum('x','y') NOT NULL, ADD y int NOT NULL, ADD z int NOT NULL;
