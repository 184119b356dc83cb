-- A unique index that `drift.ignore` hides from the plan does not lose its old column.
-- ignored: users.try_*
-- blocked: index try_badge depends on users.badge, and the plan does not know it
CREATE TABLE users (id int PRIMARY KEY, badge int, team int);
CREATE UNIQUE INDEX try_badge ON users (team, badge);
-- change
ALTER TABLE users MODIFY badge bigint;
