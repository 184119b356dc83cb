-- A write to the table of a job raises a question.
-- not rehearsed: nothing was compared
-- late rows: keep
CREATE TABLE users (id integer PRIMARY KEY, mail text);
INSERT INTO users VALUES (1, 'A');
-- file
-- lockstep: job lower_mail touches users
-- both releases
INSERT INTO users VALUES (2, 'B');
