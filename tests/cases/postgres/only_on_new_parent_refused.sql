-- The steps of SET NOT NULL do not say ONLY, so the heir would get the constraint too.
-- refused: in spite of ONLY

CREATE TABLE users (id int PRIMARY KEY);

-- change
CREATE TABLE pets (id int, age int);
CREATE TABLE cats (lives int) INHERITS (pets);
ALTER TABLE ONLY pets ALTER COLUMN age SET NOT NULL;
