CREATE TYPE mood AS ENUM ('calm');
CREATE TABLE days (id int PRIMARY KEY, feeling mood);
-- change
DROP TYPE mood CASCADE;
