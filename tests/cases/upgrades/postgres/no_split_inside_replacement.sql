-- A table is dropped and created again. The remedy does not leave a release without it.
-- gap: name_still_in_use
-- advice: would leave a release without table public.codes
CREATE TABLE codes (id int PRIMARY KEY);
-- file
DROP TABLE codes;
CREATE TABLE codes (code text PRIMARY KEY);
