-- A whole row has NULL under the name that its release does not know.
CREATE TABLE items (id int PRIMARY KEY, amount int DEFAULT 3);
-- change
ALTER TABLE items RENAME amount TO quantity;
-- meanwhile
INSERT INTO items SELECT * FROM jsonb_populate_recordset(NULL::items, '[{"id": 7, "amount": 7}, {"id": 8, "quantity": 8}]');
INSERT INTO items (id, quantity) VALUES (0, NULL);
-- nowhere
SELECT id FROM items WHERE quantity IS DISTINCT FROM nullif(id, 0);
