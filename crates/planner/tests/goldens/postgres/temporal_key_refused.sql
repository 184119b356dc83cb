-- since: 18
CREATE TABLE rooms (id int4range, during daterange, name text);
INSERT INTO rooms (id, during) VALUES ('[1,2)', '[2020-01-01,2021-01-01)'), ('[1,2)', '[2021-01-01,2022-01-01)');
-- change
ALTER TABLE rooms ADD PRIMARY KEY (id, during WITHOUT OVERLAPS);
