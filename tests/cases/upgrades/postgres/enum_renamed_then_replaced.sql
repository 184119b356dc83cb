-- The same, when the old type gives up its name first.
-- hazard: labels_go_later
CREATE TYPE public.job_state AS ENUM ('new', 'stale', 'done');
CREATE TABLE job (id int PRIMARY KEY, state public.job_state NOT NULL);
INSERT INTO job VALUES (1, 'new'), (2, 'done');
-- file
ALTER TYPE public.job_state RENAME TO job_state_old;
CREATE TYPE public.job_state AS ENUM ('new', 'done');
ALTER TABLE job ALTER COLUMN state TYPE public.job_state USING state::text::public.job_state;
DROP TYPE public.job_state_old;
-- both releases
INSERT INTO job VALUES (3, 'stale');
UPDATE job SET state = 'done' WHERE state = 'stale';
-- nowhere
SELECT 1 FROM job WHERE id = 3 AND state <> 'done';
