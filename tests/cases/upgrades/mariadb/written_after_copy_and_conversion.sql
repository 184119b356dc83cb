-- The conversion rounds, and only the copy keeps the exact value. It waits as a drop does.
-- hazard: writes_after_copy_lost
CREATE TABLE parcel (id int PRIMARY KEY, weight decimal(6, 2));
INSERT INTO parcel VALUES (1, 1);
-- file
CREATE TABLE weighing (id int PRIMARY KEY, weight decimal(6, 2));
INSERT INTO weighing SELECT id, weight FROM parcel;
-- lockstep: as kilos using ROUND(weight) back kilos
ALTER TABLE parcel CHANGE weight kilos int;
-- both releases
INSERT INTO parcel (id, weight) VALUES (2, 3.75);
-- waits for
DELETE FROM parcel WHERE id = 2;
