CREATE TABLE users (id int PRIMARY KEY, name varchar(20), place point SRID 0, score int NOT NULL DEFAULT 0 INVISIBLE) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
INSERT INTO users (id, name) VALUES (1, 'Ann');
-- change
ALTER TABLE users ALTER COLUMN score SET VISIBLE, ALTER place SET INVISIBLE;
CREATE TABLE teams (id int PRIMARY KEY, note int) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
ALTER TABLE teams ALTER COLUMN note SET INVISIBLE;
