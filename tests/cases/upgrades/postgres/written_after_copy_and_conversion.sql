-- The conversion rounds, and only the copy keeps the exact value. It waits as a drop does.
-- hazard: writes_after_copy_lost
-- The swap does not share a step with the restriction before it.
-- steps: 24
CREATE TABLE parcel (id int PRIMARY KEY, weight numeric(12, 2));
INSERT INTO parcel VALUES (1, 1), (2, 2);
-- file
ALTER TABLE parcel ADD grams numeric NOT NULL DEFAULT 0;
UPDATE parcel SET grams = weight * 1000 WHERE weight > 0;
-- lockstep: as weight using round(weight)::int back weight::numeric(12, 2)
-- lockstep: compatible
ALTER TABLE parcel ALTER weight TYPE int USING round(weight)::int;
-- both releases
UPDATE parcel SET weight = 1.25 WHERE id = 1;
-- waits for
UPDATE parcel SET weight = 1 WHERE id = 1;
