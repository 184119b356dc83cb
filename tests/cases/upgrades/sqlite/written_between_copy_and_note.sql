-- A row that changes right after its copy is not noted for the DELETE, and the blocker says which line has missed it.
-- writes before: checksum the rows of ticket to detect later changes (2nd such step)
-- remedy: do that first; then, as the agent's user, keep such rows
CREATE TABLE ticket (id int PRIMARY KEY, title varchar(20));
INSERT INTO ticket VALUES (1, 'a'), (2, 'b');
-- file
CREATE TABLE archive (id int PRIMARY KEY, title varchar(20));
INSERT INTO archive (id, title) SELECT id, title FROM ticket;
DELETE FROM ticket;
-- both releases
UPDATE ticket SET title = 'late' WHERE id = 2;
-- nowhere
SELECT count(*) FROM ticket HAVING count(*) <> 1 OR sum(id) <> 2;
