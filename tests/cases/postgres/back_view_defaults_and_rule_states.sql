-- A rollback restores the column defaults of a view, and for which sessions a rule fires.

CREATE TABLE items (id int PRIMARY KEY, size int);
CREATE VIEW shown AS SELECT id, size FROM items;
ALTER VIEW shown ALTER size SET DEFAULT 4;
CREATE RULE kept AS ON DELETE TO items DO INSTEAD NOTHING;
ALTER TABLE items DISABLE RULE kept;

-- change
DROP VIEW shown;
DROP RULE kept ON items;

-- back
SELECT 1 WHERE NOT EXISTS (SELECT FROM pg_attrdef WHERE adrelid = 'shown'::regclass AND pg_get_expr(adbin, adrelid) = '4');
SELECT 1 FROM pg_rewrite WHERE rulename = 'kept' AND ev_enabled <> 'D';
