-- A view that keeps its columns goes back in place, so that a view of another role stays as it is.

CREATE TABLE items (id int PRIMARY KEY, size int);
CREATE VIEW listed AS SELECT id FROM items;
-- administrator: CREATE VIEW public.theirs AS SELECT id FROM public.listed;

-- change
-- lockstep: revert CREATE OR REPLACE VIEW public.listed AS SELECT id FROM public.items
CREATE OR REPLACE VIEW listed AS SELECT id FROM items WHERE size > 0;
