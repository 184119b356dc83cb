-- A dropped default stays for the old release, so the new one gets it too.
-- hazard: default_stays
CREATE TABLE books (id integer PRIMARY KEY, shelf integer DEFAULT 7);
-- file
ALTER TABLE books MODIFY shelf integer;
