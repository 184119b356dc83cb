-- Two queues are merged, and the old release adds a ticket to the one that goes.
-- writes before: delete from
CREATE TABLE queue (id int PRIMARY KEY);
CREATE TABLE ticket (id int PRIMARY KEY, queue_id int, FOREIGN KEY (queue_id) REFERENCES queue (id) ON DELETE CASCADE);
INSERT INTO queue VALUES (1), (2);
INSERT INTO ticket VALUES (1, 1), (2, 2);
-- file
UPDATE ticket SET queue_id = 1 WHERE queue_id = 2;
DELETE FROM queue WHERE id = 2;
-- both releases
INSERT INTO ticket VALUES (3, 2);
-- waits for
UPDATE ticket SET queue_id = 1 WHERE queue_id = 2;
-- nowhere
SELECT id FROM queue WHERE id = 2 OR (SELECT count(*) FROM ticket) <> 3;
