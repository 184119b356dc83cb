CREATE TABLE users (id bigint PRIMARY KEY, name text NOT NULL);
INSERT INTO users VALUES (1, 'Ann');
-- change
CREATE DOMAIN amount AS integer;
ALTER DOMAIN amount RENAME TO cents;
ALTER DOMAIN cents OWNER TO shop_owner;
