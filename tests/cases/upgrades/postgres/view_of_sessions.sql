-- The rehearsal's own connections change the rows of this view.
CREATE TABLE t (id int PRIMARY KEY);
-- file
CREATE VIEW sessions AS SELECT pid, state FROM pg_stat_activity;
