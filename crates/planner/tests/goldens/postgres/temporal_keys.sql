-- since: 18
CREATE TABLE rooms (id int4range, during daterange, PRIMARY KEY (id, during WITHOUT OVERLAPS));
INSERT INTO rooms (id, during) VALUES ('[1,2)', '[2020-01-01,2021-01-01)'), ('[1,2)', '[2021-01-01,2022-01-01)');
CREATE TABLE bookings (id bigint PRIMARY KEY, room int4range, during daterange);
INSERT INTO bookings (id, room, during) VALUES (1, '[1,2)', '[2020-12-01,2021-02-01)');
-- change
CREATE TABLE prices (room int4range, during daterange, UNIQUE (room, during WITHOUT OVERLAPS));
ALTER TABLE bookings ADD FOREIGN KEY (room, PERIOD during) REFERENCES rooms (id, PERIOD during);
