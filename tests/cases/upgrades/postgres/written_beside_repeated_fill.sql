-- The trigger that repeats a fill does not see writes to the other table that the fill reads.
-- hazard: writes_after_copy_lost
CREATE TABLE team (id int PRIMARY KEY, tier text);
CREATE TABLE person (id int PRIMARY KEY, team_id int);
INSERT INTO team VALUES (1, 'free');
INSERT INTO person VALUES (1, 1);
-- file
ALTER TABLE person ADD COLUMN tier text;
UPDATE person SET tier = (SELECT tier FROM team WHERE team.id = team_id);
ALTER TABLE person ALTER COLUMN tier SET NOT NULL;
ALTER TABLE team DROP COLUMN tier;
-- both releases
UPDATE team SET tier = 'paid';
-- waits for
UPDATE team SET tier = 'free';
