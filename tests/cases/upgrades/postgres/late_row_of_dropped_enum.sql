-- The UPDATE names a type that the upgrade drops. That happens after its late rows are migrated.
-- late rows: repeat
CREATE TYPE mode AS ENUM ('off', 'on');
CREATE TABLE network (id int PRIMARY KEY, mode mode NOT NULL DEFAULT 'on');
INSERT INTO network VALUES (1, 'off'), (2, 'on');
-- file
ALTER TABLE network ADD is_on boolean NOT NULL DEFAULT false;
UPDATE network SET is_on = (mode <> 'off'::mode);
ALTER TABLE network DROP mode;
DROP TYPE mode;
-- both releases
INSERT INTO network (id) VALUES (3);
-- nowhere
SELECT 1 FROM network WHERE is_on <> (id > 1);
