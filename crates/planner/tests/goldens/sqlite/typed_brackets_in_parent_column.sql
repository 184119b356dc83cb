CREATE TABLE prices (id INTEGER PRIMARY KEY, "code (old), short" TEXT UNIQUE);
CREATE TABLE orders (id INTEGER PRIMARY KEY, code TEXT REFERENCES prices ("code (old), short"));
INSERT INTO prices VALUES (1, 'a'), (2, 'b');
INSERT INTO orders VALUES (1, 'a');
-- change
-- lockstep: revert INSERT OR IGNORE INTO prices VALUES (2, 'b')
DELETE FROM prices WHERE id = 2;
