-- The unique key goes with the old column.
-- gap: name_still_in_use
CREATE TABLE device (id int PRIMARY KEY, serial int NOT NULL UNIQUE);
INSERT INTO device VALUES (1, 7);
-- file
ALTER TABLE device ADD COLUMN serial_new int;
UPDATE device SET serial_new = serial;
ALTER TABLE device DROP COLUMN serial;
ALTER TABLE device RENAME COLUMN serial_new TO serial;
