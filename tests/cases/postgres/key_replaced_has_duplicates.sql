-- Duplicates of the new key are found while the old one is still there.
-- blocked: no two rows are duplicates

CREATE TABLE items (id int PRIMARY KEY, tenant int NOT NULL);
INSERT INTO items VALUES (1, 1), (2, 1);

-- change
ALTER TABLE items DROP CONSTRAINT items_pkey, ADD PRIMARY KEY (tenant);
