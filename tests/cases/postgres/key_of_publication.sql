-- Without its primary key, a published table would reject UPDATE and DELETE.
-- blocked: REPLICA IDENTITY FULL

CREATE TABLE items (id int PRIMARY KEY);
CREATE PUBLICATION out FOR TABLE items;

-- change
ALTER TABLE items DROP CONSTRAINT items_pkey;
