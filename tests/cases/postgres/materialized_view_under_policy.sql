-- A materialized view that is created again, or comes back, holds only the rows that its owner may see.

CREATE TABLE docs (id int PRIMARY KEY, body text);
INSERT INTO docs VALUES (1, 'public'), (2, 'secret');
CREATE POLICY open ON docs TO shop_owner USING (id = 1);
ALTER TABLE docs ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE MATERIALIZED VIEW shown AS SELECT id FROM docs;

-- change
DROP MATERIALIZED VIEW shown;
CREATE MATERIALIZED VIEW shown AS SELECT id, body FROM docs;

-- nowhere
SELECT max(id) FROM shown HAVING max(id) IS DISTINCT FROM 1;

-- back
SELECT max(id) FROM shown HAVING max(id) IS DISTINCT FROM 1;
