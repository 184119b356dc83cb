-- The column cannot hold both spellings of a label, so the new one is not appended before the deployment.
-- refused: cannot hold every enum
CREATE TABLE t (id int PRIMARY KEY, state enum('open', 'done') NOT NULL);
INSERT INTO t VALUES (1, 'open');
-- file
ALTER TABLE t MODIFY state enum('New', 'Open', 'done') NOT NULL;
