-- A table that is copied keeps its triggers, which fire once a write, and the keys that point at it, which go on cascading.
-- hazard: DELETE IGNORE that would violate it fails
CREATE TABLE audit (id int AUTO_INCREMENT PRIMARY KEY, what varchar(80));
CREATE TABLE teams (id int NOT NULL PRIMARY KEY, name varchar(40), fee decimal(6, 2) CHECK (fee >= 0));
CREATE TABLE users (id int AUTO_INCREMENT PRIMARY KEY, team int NOT NULL, CONSTRAINT of_team FOREIGN KEY (team) REFERENCES teams (id) ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TABLE counted (id int PRIMARY KEY, writes int NOT NULL);
INSERT INTO counted VALUES (1, 0);
CREATE TRIGGER shout BEFORE INSERT ON teams FOR EACH ROW SET NEW.name = upper(NEW.name);
CREATE TRIGGER note AFTER INSERT ON teams FOR EACH ROW INSERT INTO audit (what) VALUES (concat('new ', NEW.name));
INSERT INTO teams VALUES (1, 'old', 1), (2, 'kept', 2);
INSERT INTO users (team) VALUES (1), (2), (2);
DELETE FROM audit;

-- change
ALTER TABLE teams MODIFY fee decimal(8, 2), ADD CONSTRAINT named CHECK (name <> '');

-- always
INSERT INTO teams VALUES (100, 'fresh', 3);
INSERT INTO users (team) VALUES (100), (100);
UPDATE teams SET id = 200, fee = 4 WHERE id = 100;
INSERT INTO users (team) SELECT 200 FROM teams WHERE id = 200;
UPDATE counted SET writes = writes + (SELECT count(*) = 3 FROM users WHERE team = 200);
DELETE FROM teams WHERE id = 200;
UPDATE teams SET fee = fee + 1;

-- nowhere
SELECT * FROM users WHERE team NOT IN (1, 2);
SELECT * FROM audit WHERE what <> 'new FRESH';
SELECT * FROM counted WHERE writes <> (SELECT count(*) FROM audit);
SELECT * FROM teams WHERE fee <> id + (SELECT writes FROM counted);

-- one way
