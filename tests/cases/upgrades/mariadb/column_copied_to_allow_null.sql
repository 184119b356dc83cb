-- The copy has the type and the name of the old column, which therefore stays.
-- steps: 1
-- no hazard: values_lost
CREATE TABLE device (id int PRIMARY KEY, owner char(36) NOT NULL);
INSERT INTO device VALUES (1, '00000000-0000-4000-8000-000000000001');
-- file
ALTER TABLE device RENAME COLUMN owner TO owner_old;
ALTER TABLE device ADD COLUMN owner char(36);
UPDATE device SET owner = owner_old;
ALTER TABLE device DROP COLUMN owner_old;
-- both releases
INSERT INTO device (id, owner) VALUES (2, '00000000-0000-4000-8000-000000000002'), (3, NULL);
-- nowhere
SELECT * FROM device WHERE (owner IS NULL) <> (id = 3);
