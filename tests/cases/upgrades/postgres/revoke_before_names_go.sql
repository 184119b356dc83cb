-- A REVOKE on the whole schema does not wait behind names that the retention keeps.
-- no hazard: access_stays
CREATE TABLE person (id int PRIMARY KEY, mail text, fax text);
CREATE TABLE old_team (id int PRIMARY KEY);
CREATE TABLE unused (id int PRIMARY KEY);
INSERT INTO person VALUES (1, 'a', 'b');
GRANT SELECT ON person, old_team, unused TO shop_second;
-- file
ALTER TABLE person RENAME mail TO email;
ALTER TABLE person DROP fax;
ALTER TABLE old_team RENAME TO team;
DROP TABLE unused;
-- lockstep: compatible
REVOKE ALL ON ALL TABLES IN SCHEMA public FROM shop_second;
