CREATE TABLE users (id bigint PRIMARY KEY, name text);
INSERT INTO users (id, name) VALUES (1, 'Ann'), (2, 'Bob');
-- change
ALTER TABLE users ADD COLUMN Änderung date;
ALTER TABLE users ADD COLUMN the_name_of_this_column_has_more_than_the_sixty_three_bytes_that_the_server_keeps int;
ALTER TABLE users ALTER COLUMN the_name_of_this_column_has_more_than_the_sixty_three_bytes_that_the_server_keeps_of_it SET DEFAULT 1;
CREATE INDEX ON users (ÄNDERUNG, the_name_of_this_column_has_more_than_the_sixty_three_bytes_that_the_server_keeps);
