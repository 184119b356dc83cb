-- Whatever a whole row has in the hidden column, the column that the application knows decides.
CREATE TABLE items (id serial PRIMARY KEY, amount int DEFAULT 3);
INSERT INTO items (amount) VALUES (1);
-- change
ALTER TABLE items ALTER amount TYPE bigint;
-- always
INSERT INTO items SELECT * FROM jsonb_populate_record(NULL::items, jsonb_build_object('id', nextval('items_id_seq'), 'amount', 7));
INSERT INTO items SELECT copy.* FROM items AS one, jsonb_populate_record(one, jsonb_build_object('id', nextval('items_id_seq'), 'amount', 7)) AS copy WHERE one.id = 1;
-- nowhere
SELECT id FROM items WHERE id > 1 AND amount IS DISTINCT FROM 7;
