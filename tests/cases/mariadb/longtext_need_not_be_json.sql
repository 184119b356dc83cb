-- To MariaDB `json` is another type than the `longtext` that it shows.
-- refused: may write invalid JSON
CREATE TABLE prices (id INT AUTO_INCREMENT PRIMARY KEY, data LONGTEXT COLLATE utf8mb4_bin);
-- change
ALTER TABLE prices MODIFY data JSON;
