-- Without a trigger, the DELETE would take the rows that the old release has inserted since the UPDATE.
-- gap: depends_on_late_step
CREATE TABLE books (id integer PRIMARY KEY, title varchar(9));
INSERT INTO books VALUES (1, 'a');
-- file
ALTER TABLE books ADD mark text, ADD stars integer;
UPDATE books SET mark = upper(title), stars = 1;
DELETE FROM books WHERE mark IS NULL;
ALTER TABLE books ALTER mark SET NOT NULL;
