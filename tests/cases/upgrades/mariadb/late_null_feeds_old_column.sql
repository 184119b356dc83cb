-- NULL in the dropped column means something, and the UPDATE sets a column that the old release has too.
CREATE TABLE accounts (id int PRIMARY KEY, confirmed date, state varchar(9) NOT NULL DEFAULT 'open');
INSERT INTO accounts VALUES (1, NULL, 'open'), (2, '2020-01-01', 'open');
-- file
UPDATE accounts SET state = 'locked' WHERE confirmed IS NULL;
ALTER TABLE accounts DROP confirmed;
-- both releases
INSERT INTO accounts (id) VALUES (3);
-- waits for
UPDATE accounts SET state = 'locked' WHERE id = 3;
