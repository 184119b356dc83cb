CREATE TABLE tickets (id int PRIMARY KEY, code varchar(20), desk int);
CREATE UNIQUE INDEX by_code ON tickets (code);
INSERT INTO tickets VALUES (1, 'a', 1), (2, 'b', 1);
-- change
DROP INDEX by_code ON tickets;
CREATE UNIQUE INDEX by_desk_and_code ON tickets (desk, code);
