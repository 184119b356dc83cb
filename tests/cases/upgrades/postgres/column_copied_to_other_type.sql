-- gap: name_still_in_use
-- advice: to change its type, write `ALTER TABLE public.device ALTER serial TYPE bigint`
CREATE TABLE device (id int PRIMARY KEY, serial int NOT NULL);
INSERT INTO device VALUES (1, 7);
-- file
ALTER TABLE device RENAME COLUMN serial TO serial_old;
ALTER TABLE device ADD COLUMN serial bigint;
UPDATE device SET serial = serial_old;
ALTER TABLE device DROP COLUMN serial_old;
