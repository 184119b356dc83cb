-- The UPDATE has a condition and the column a default; the new release's own values stay, and so does its NULL.
CREATE TABLE member (id int PRIMARY KEY, role text NOT NULL, seen int);
INSERT INTO member VALUES (1, 'admin', 1), (2, 'guest', 2);
-- file
ALTER TABLE member ADD COLUMN is_admin boolean NOT NULL DEFAULT false;
UPDATE member AS m SET is_admin = true WHERE m.role = 'admin';
ALTER TABLE member ADD COLUMN last_seen int;
UPDATE member SET last_seen = seen;
ALTER TABLE member DROP COLUMN seen;
-- both releases
INSERT INTO member (id, role, seen) VALUES (3, 'admin', 3);
UPDATE member SET role = 'guest', seen = 7 WHERE id = 1;
UPDATE member SET last_seen = NULL, is_admin = true WHERE id = 2;
UPDATE member SET role = 'editor' WHERE id = 2;
-- nowhere
SELECT 1 WHERE (SELECT string_agg(concat(is_admin, last_seen), ' ' ORDER BY id) FROM member) IS DISTINCT FROM 't7 t f3';
