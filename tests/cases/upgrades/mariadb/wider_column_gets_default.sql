-- The new release can leave the columns out while they still have their old types.
CREATE TABLE t (id int PRIMARY KEY, nick varchar(40), created datetime NOT NULL);
INSERT INTO t VALUES (1, 'a', '2020-01-02 03:04:05');
-- file
ALTER TABLE t MODIFY nick varchar(255) NOT NULL DEFAULT 'none';
ALTER TABLE t MODIFY created datetime(3) NOT NULL DEFAULT CURRENT_TIMESTAMP(3);
-- both releases
INSERT INTO t (id) VALUES (2);
-- nowhere
SELECT * FROM t WHERE nick <> ELT(id, 'a', 'none') OR created < '2020-01-02';
