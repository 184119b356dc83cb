CREATE TABLE events (id int NOT NULL, seen timestamp NULL, n int, PRIMARY KEY (id)) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
INSERT INTO events (id, seen, n) VALUES (1, '2023-10-29 00:30:00', 0), (2, '2023-10-29 01:30:00', 0), (3, NULL, 0);
-- change
ALTER TABLE events MODIFY id bigint NOT NULL;
