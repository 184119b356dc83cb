-- A published table has a primary key at every moment.
-- keeps: PRIMARY KEY (tenant, id)

CREATE TABLE items (id int PRIMARY KEY, tenant int, body text);
INSERT INTO items VALUES (1, 1, 'a'), (2, 1, 'b');
CREATE PUBLICATION out FOR TABLE items;

-- change
ALTER TABLE items DROP CONSTRAINT items_pkey, ADD PRIMARY KEY (tenant, id);

-- always
UPDATE items SET body = 'c';
DO $$ BEGIN
  INSERT INTO items (id, tenant) VALUES (1, 1);
  RAISE 'a duplicate got in';
EXCEPTION WHEN unique_violation THEN NULL;
END $$;
