-- Each file that needs a decision is named.
-- refused: reads rows of person
-- refused: calls nextval
CREATE TABLE person (id int NOT NULL PRIMARY KEY);
-- file
-- lockstep: undecided: the migration reads rows of person
-- file
-- lockstep: undecided: the migration calls nextval
