-- A directive may round a time to seconds. Once the old column is dropped, a rollback has only `back`.

CREATE TABLE visits (id int PRIMARY KEY, due timestamptz);
INSERT INTO visits VALUES (1, '2020-01-01 20:00:00.25+00');

-- change
-- lockstep: as due using extract(epoch FROM due)::bigint back to_timestamp(due)
ALTER TABLE visits ALTER due TYPE bigint USING extract(epoch FROM due)::bigint;

-- old release
INSERT INTO visits VALUES (2, '2020-01-02 05:00+09');

-- nowhere
SELECT * FROM visits WHERE due IS DISTINCT FROM 1577908800;

-- back
SELECT * FROM visits WHERE due IS DISTINCT FROM '2020-01-01 20:00+00';
