CREATE TABLE users (id int PRIMARY KEY, name varchar(20), score int NOT NULL DEFAULT 0 INVISIBLE) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
INSERT INTO users VALUES (1, 'Ann');
-- change
ALTER TABLE users ADD COLUMN email varchar(255) INVISIBLE;
ALTER TABLE users MODIFY score int NOT NULL DEFAULT 0;
