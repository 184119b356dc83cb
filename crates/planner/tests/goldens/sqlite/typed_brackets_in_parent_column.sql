CREATE TABLE prices (id INTEGER PRIMARY KEY, "code (old), short" TEXT UNIQUE);
CREATE TABLE orders (id INTEGER PRIMARY KEY, code TEXT REFERENCES prices ("code (old), short"));
INSERT INTO prices VALUES (1, 'a');
INSERT INTO orders VALUES (1, 'a');
-- change
-- lockstep: irreversible
DELETE FROM prices WHERE id < 0;
