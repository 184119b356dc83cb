-- Running releases write text that is no JSON.
-- refused: may write invalid JSON
CREATE TABLE prices (id INT AUTO_INCREMENT PRIMARY KEY, data TEXT);
-- change
ALTER TABLE prices MODIFY data JSON;
