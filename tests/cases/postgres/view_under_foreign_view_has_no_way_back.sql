-- A rollback would have to recreate a view of another role, and would fail.
-- blocked: a rollback may recreate view public.theirs

CREATE TABLE items (id int PRIMARY KEY, size int);
CREATE VIEW listed AS SELECT id FROM items;
-- administrator: CREATE VIEW public.theirs AS SELECT id FROM public.listed;

-- change
CREATE OR REPLACE VIEW listed AS SELECT id, size FROM items;
