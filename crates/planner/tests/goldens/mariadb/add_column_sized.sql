CREATE TABLE users (id int PRIMARY KEY) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
-- change
ALTER TABLE users ADD a float(53), ADD b float(24), ADD c text(20000), ADD d text(10), ADD e blob(70000);
