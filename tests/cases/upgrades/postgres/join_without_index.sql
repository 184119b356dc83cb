-- A join that no index answers runs once, not for each row. The old release's later row is filled all the same.
-- writes before: drop the work table
CREATE TABLE person (id int PRIMARY KEY);
CREATE TABLE profile (id int PRIMARY KEY, person_id int, name text);
INSERT INTO person VALUES (1), (2);
INSERT INTO profile VALUES (7, 1, 'a'), (8, 2, 'b'), (9, 3, 'c');
-- file
ALTER TABLE person ADD name text;
UPDATE person SET name = profile.name FROM profile WHERE profile.person_id = person.id;
ALTER TABLE person ALTER name SET NOT NULL;
-- both releases
INSERT INTO person (id) VALUES (3);
-- nowhere
SELECT 1 WHERE (SELECT string_agg(name, ' ' ORDER BY id) FROM person) IS DISTINCT FROM 'a b c';
