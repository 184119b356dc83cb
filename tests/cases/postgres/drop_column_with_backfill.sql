-- Rows that are written without the required column get the directive's value.
-- one way

CREATE TABLE users (id int PRIMARY KEY, mail varchar(40) NOT NULL, login varchar(40) NOT NULL);
INSERT INTO users VALUES (1, 'Ann@example.org', 'ann');

-- change
-- lockstep: backfill login = lower(mail)
ALTER TABLE users DROP COLUMN login;
