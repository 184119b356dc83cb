-- Unique indexes and constraints stay until their replacements are in force.
CREATE TABLE items (id int, code int CONSTRAINT one_code UNIQUE, slug int, tenant int);
CREATE UNIQUE INDEX one_id ON items (id);
CREATE UNIQUE INDEX one_slug ON items (slug);
INSERT INTO items VALUES (1, 1, 1, 1);

-- change
DROP INDEX one_id;
DROP INDEX one_slug;
ALTER TABLE items DROP CONSTRAINT one_code;
CREATE UNIQUE INDEX id_of_tenant ON items (tenant, id);
CREATE UNIQUE INDEX code_of_tenant ON items (tenant, code);
ALTER TABLE items ADD CONSTRAINT slug_of_tenant UNIQUE (tenant, slug);

-- always
INSERT INTO items VALUES (1, 2, 2, 1), (3, 1, 3, 1), (4, 4, 1, 1) ON CONFLICT DO NOTHING;

-- nowhere
SELECT FROM items HAVING count(*) <> 1;
