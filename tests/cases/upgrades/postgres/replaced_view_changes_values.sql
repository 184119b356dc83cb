-- The old release reads cents where it expects euros.
-- hazard: definition_shared
CREATE TABLE items (id int PRIMARY KEY, price int);
CREATE VIEW prices AS SELECT id, price * 1 AS price FROM items;
-- file
CREATE OR REPLACE VIEW prices AS SELECT id, price * 100 AS price FROM items;
