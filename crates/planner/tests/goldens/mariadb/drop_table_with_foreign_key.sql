CREATE TABLE users (id int NOT NULL, name varchar(50), PRIMARY KEY (id)) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
CREATE TABLE orders (id int NOT NULL, user_id int, PRIMARY KEY (id), FOREIGN KEY (user_id) REFERENCES users (id)) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
INSERT INTO users (id, name) VALUES (1, 'Ann');
INSERT INTO orders (id, user_id) VALUES (1, 1);
-- change
DROP TABLE orders;
