-- The default of a required column goes in the finish, although the new release expects NULL.
-- hazard: default_stays
CREATE TABLE orders (id int PRIMARY KEY);
INSERT INTO orders VALUES (1);
-- file
ALTER TABLE orders ADD rank int NOT NULL DEFAULT 5;
ALTER TABLE orders ALTER rank DROP DEFAULT;
-- file
ALTER TABLE orders ALTER rank DROP NOT NULL;
