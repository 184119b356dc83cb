-- since: 18
-- rows: public.rooms 0
CREATE TABLE rooms (id int4range, during daterange);
-- change
ALTER TABLE rooms ADD PRIMARY KEY (id, during WITHOUT OVERLAPS);
