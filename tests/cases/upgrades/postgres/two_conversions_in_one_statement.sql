-- Each `as` directive serves the column that it reads, in whatever order they stand.
CREATE TABLE t (id int PRIMARY KEY, a text, b text);
INSERT INTO t VALUES (1, '1.5', '2.5');
-- file
-- lockstep: compatible
-- lockstep: as b using b::numeric back b::text
-- lockstep: as a using a::numeric back a::text
ALTER TABLE t ALTER a TYPE numeric USING a::numeric, ALTER b TYPE numeric USING b::numeric;
