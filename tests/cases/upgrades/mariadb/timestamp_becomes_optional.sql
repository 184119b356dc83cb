-- On MariaDB, the old release may write NULL to get the present time.
CREATE TABLE users (id int PRIMARY KEY, seen timestamp NOT NULL DEFAULT current_timestamp());
-- file
ALTER TABLE users MODIFY seen timestamp NULL DEFAULT current_timestamp();
