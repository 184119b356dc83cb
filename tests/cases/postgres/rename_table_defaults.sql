-- The view under the old name of a table has its defaults, because an ORM reads them there. Those of a sequence or a function still apply.

CREATE TYPE mood AS ENUM ('calm', 'wild');
CREATE FUNCTION greeting() RETURNS text LANGUAGE sql AS 'SELECT ''hello''';
-- administrator: CREATE EXTENSION "uuid-ossp";
CREATE TABLE staff (
    id serial PRIMARY KEY,
    "Rank" text NOT NULL DEFAULT '100% it''s',
    mood mood NOT NULL DEFAULT 'calm',
    hired date NOT NULL DEFAULT CURRENT_DATE,
    badge uuid NOT NULL DEFAULT uuid_generate_v4(),
    greeting text NOT NULL DEFAULT greeting(),
    doubled int GENERATED ALWAYS AS (2 * 21) STORED,
    name text
);

-- change
ALTER TABLE staff RENAME TO people;

-- meanwhile
SELECT 1 / (string_agg(old.column_name, ' ' ORDER BY old.ordinal_position) IS NOT DISTINCT FROM 'Rank mood hired badge')::int
FROM information_schema.columns AS old JOIN information_schema.columns AS new USING (column_name, column_default)
WHERE old.table_name = 'staff' AND new.table_name = 'people';
INSERT INTO staff (name) VALUES ('ann');

-- nowhere
SELECT 1 WHERE NOT EXISTS (SELECT FROM people WHERE (name, "Rank", greeting, doubled) = ('ann', '100% it''s', 'hello', 42));
