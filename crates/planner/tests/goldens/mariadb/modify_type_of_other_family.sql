CREATE TABLE orders (id int PRIMARY KEY, amount int) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
INSERT INTO orders (id, amount) VALUES (1, 5), (2, NULL);
-- change
ALTER TABLE orders MODIFY amount decimal(12,0);
