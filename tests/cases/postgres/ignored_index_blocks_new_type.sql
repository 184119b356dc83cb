-- A unique index that `drift.ignore` hides from the plan is not dropped with the old column.
-- ignored: public.users.try_*
-- blocked: index try_badge depends on public.users.badge, and the plan does not know it
CREATE TABLE users (id int PRIMARY KEY, badge int);
CREATE UNIQUE INDEX try_badge ON users (badge);
-- change
ALTER TABLE users ALTER COLUMN badge TYPE bigint;
