-- The rollback of an INSERT does not delete the rows that applications have attached to it.
-- no way back: references the new rows
CREATE TABLE plans (id int PRIMARY KEY);
CREATE TABLE subscriptions (id serial PRIMARY KEY, plan int, FOREIGN KEY (plan) REFERENCES plans (id) ON DELETE CASCADE);
-- change
INSERT INTO plans (id) VALUES (3);
-- afterwards
INSERT INTO subscriptions (plan) VALUES (3);
