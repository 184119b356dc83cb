-- A comma does not end a label: this one does not fit the new type.
-- refused: cannot hold every

CREATE TYPE answer AS ENUM ('Yes, please', 'No');
CREATE TABLE polls (id int PRIMARY KEY, answer answer);
INSERT INTO polls VALUES (1, 'No');

-- change
ALTER TABLE polls ALTER COLUMN answer TYPE varchar(8);
