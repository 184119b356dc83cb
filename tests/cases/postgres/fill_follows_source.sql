-- A new column follows its source while old releases write, and the plan says so.
-- hazard: public.posts.created_at is recomputed

CREATE TABLE posts (id int PRIMARY KEY, updated_at timestamptz NOT NULL);

-- change
-- lockstep: backfill created_at = updated_at
ALTER TABLE posts ADD COLUMN created_at timestamptz NOT NULL;
