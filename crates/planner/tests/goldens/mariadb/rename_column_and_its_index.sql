CREATE TABLE tickets (id int PRIMARY KEY, state varchar(9), KEY on_state (state)) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
INSERT INTO tickets (id, state) VALUES (1, 'open');
-- change
ALTER TABLE tickets RENAME COLUMN state TO status;
ALTER TABLE tickets RENAME INDEX on_state TO on_status;
