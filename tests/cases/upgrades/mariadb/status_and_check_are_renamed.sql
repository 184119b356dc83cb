-- The new check has another name, and waits for the late rows too.
-- late rows: no question
-- hazard: absent_meanwhile
CREATE TABLE orders (id int NOT NULL PRIMARY KEY, state varchar(9) NOT NULL, CONSTRAINT known CHECK (state IN ('open', 'closed')));
INSERT INTO orders VALUES (1, 'open'), (2, 'closed');
-- file
ALTER TABLE orders DROP CONSTRAINT known;
UPDATE orders SET state = 'done' WHERE state = 'closed';
ALTER TABLE orders ADD CONSTRAINT renamed CHECK (state IN ('open', 'done'));
-- both releases
INSERT INTO orders VALUES (3, 'closed'), (4, 'done');
-- nowhere
SELECT id FROM orders WHERE id > 1 AND state <> 'done';
