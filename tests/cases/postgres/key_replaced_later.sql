-- The old key stays while other statements prepare the new one.
-- keeps: PRIMARY KEY (tenant, id, part)

CREATE TABLE items (id int PRIMARY KEY, tenant int NOT NULL, body text);
INSERT INTO items VALUES (1, 1, 'a'), (2, 1, 'b');
CREATE PUBLICATION out FOR TABLE items;

-- change
ALTER TABLE items DROP CONSTRAINT items_pkey;
ALTER TABLE items ADD COLUMN part int NOT NULL DEFAULT 0;
CREATE UNIQUE INDEX by_part ON items (tenant, id, part);
ALTER TABLE items ADD PRIMARY KEY USING INDEX by_part;

-- always
UPDATE items SET body = 'c';
DO $$ BEGIN
  INSERT INTO items (id, tenant) VALUES (1, 1);
  RAISE 'a duplicate got in';
EXCEPTION WHEN unique_violation THEN NULL;
END $$;
