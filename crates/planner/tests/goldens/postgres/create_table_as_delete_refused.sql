CREATE TABLE users (id bigint PRIMARY KEY);
-- change
CREATE TABLE report AS WITH gone AS (DELETE FROM users RETURNING *) SELECT * FROM gone;
