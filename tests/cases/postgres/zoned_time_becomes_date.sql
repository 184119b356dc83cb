-- A directive may cut a time down to its day. Once the old column is dropped, a rollback has only `back`.

CREATE TABLE visits (id int PRIMARY KEY, due timestamptz);
INSERT INTO visits VALUES (1, '2020-01-01 20:00:00.25+00');

-- change
-- lockstep: as due using (due AT TIME ZONE 'UTC')::date back due::timestamp AT TIME ZONE 'UTC'
ALTER TABLE visits ALTER due TYPE date USING (due AT TIME ZONE 'UTC')::date;

-- old release
INSERT INTO visits VALUES (2, '2020-01-02 05:00+09');

-- nowhere
SELECT * FROM visits WHERE due IS DISTINCT FROM '2020-01-01';

-- back
SELECT * FROM visits WHERE due IS DISTINCT FROM '2020-01-01 00:00+00';
