-- gap: name_still_in_use
-- advice: the drop loses all values of the column: to keep them, write `ALTER TABLE
CREATE TABLE post (id int PRIMARY KEY, summary varchar(100));
INSERT INTO post VALUES (1, 'a');
-- file
ALTER TABLE post DROP COLUMN summary;
ALTER TABLE post ADD COLUMN summary varchar(300);
