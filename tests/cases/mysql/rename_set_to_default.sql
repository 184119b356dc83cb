-- During a rename, SET column = DEFAULT gives the default under either name.
CREATE TABLE t (id int PRIMARY KEY, state varchar(9) NOT NULL DEFAULT 'new', score int DEFAULT 7, seen datetime NOT NULL DEFAULT current_timestamp());
INSERT INTO t VALUES (1, 'done', 1, '2020-01-01'), (2, 'done', 1, '2020-01-01');

-- change
ALTER TABLE t RENAME COLUMN state TO status, RENAME COLUMN score TO points, RENAME COLUMN seen TO seen_at;

-- meanwhile
UPDATE t SET status = DEFAULT, points = DEFAULT, seen_at = DEFAULT WHERE id = 1;
UPDATE t SET state = DEFAULT, score = DEFAULT, seen = DEFAULT WHERE id = 2;
INSERT INTO t (id) VALUES (3);
INSERT INTO t (id, status, points, seen_at) VALUES (4, DEFAULT, DEFAULT, DEFAULT), (5, 'done', 1, '2020-01-01');
INSERT INTO t (id, state, score, seen) VALUES (6, DEFAULT, DEFAULT, DEFAULT), (7, 'done', 1, '2020-01-01');
INSERT INTO t (id, state, status, score, seen, seen_at) VALUES (8, 'done', NULL, 1, '2020-01-01', NULL);

-- nowhere
SELECT * FROM t WHERE id NOT IN (5, 7, 8) AND NOT (status <=> 'new' AND points <=> 7 AND seen_at > '2021-01-01');
SELECT * FROM t WHERE id IN (5, 7, 8) AND NOT (status <=> 'done' AND points <=> 1 AND seen_at <=> '2020-01-01');
