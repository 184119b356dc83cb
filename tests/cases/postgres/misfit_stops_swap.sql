-- Under one name, too, a value that does not fit is accepted, and stops the swap.
-- blocked later: fits character varying(5)
CREATE TABLE words (id int PRIMARY KEY, word varchar(20));
INSERT INTO words VALUES (1, 'abc');
-- change
-- lockstep: as word using lower(word) back word
ALTER TABLE words ALTER COLUMN word TYPE varchar(5);
-- meanwhile
INSERT INTO words (id, word) VALUES (2, 'encyclopedia');
