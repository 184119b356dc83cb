-- A write that gives the column does not need the setting that its default reads.
CREATE TABLE notes (id int PRIMARY KEY, tenant text DEFAULT current_setting('app.tenant'));
INSERT INTO notes VALUES (1, 'a');
-- change
ALTER TABLE notes RENAME tenant TO customer;
-- meanwhile
INSERT INTO notes (id, tenant) VALUES (2, 'b');
