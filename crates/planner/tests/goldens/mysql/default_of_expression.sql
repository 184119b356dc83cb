CREATE TABLE notes (id bigint NOT NULL, body text DEFAULT (_utf8mb4'none'), stars int DEFAULT (1), PRIMARY KEY (id)) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
INSERT INTO notes (id, body, stars) VALUES (1, 'first', 3), (2, NULL, NULL);
-- change
ALTER TABLE notes ALTER COLUMN body SET DEFAULT (concat('no', ' text'));
ALTER TABLE notes ALTER COLUMN stars SET DEFAULT 2;
