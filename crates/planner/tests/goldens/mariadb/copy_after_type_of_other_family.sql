CREATE TABLE orders (id int NOT NULL, amount int, PRIMARY KEY (id)) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
INSERT INTO orders (id, amount) VALUES (1, 5), (2, NULL);
-- change
ALTER TABLE orders MODIFY id bigint NOT NULL, MODIFY amount decimal(12,0);
