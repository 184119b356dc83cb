-- A foreign key or a check of the same name is no index, so IF NOT EXISTS builds one.
CREATE TABLE p (id int PRIMARY KEY);
CREATE TABLE c (id int PRIMARY KEY, p_id int CONSTRAINT c_p_fkey REFERENCES p, n int CONSTRAINT c_n CHECK (n > 0));
-- file
CREATE INDEX IF NOT EXISTS c_p_fkey ON c (p_id);
CREATE INDEX IF NOT EXISTS c_n ON c (n);
CREATE INDEX IF NOT EXISTS c_pkey ON c (n);
