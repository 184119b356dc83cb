-- A view can be replaced although another one reads it from a schema that is closed to the agent, if the file does without a rollback.
-- one way

CREATE TABLE items (id int PRIMARY KEY, size int);
CREATE VIEW listed AS SELECT id FROM items;
-- administrator: CREATE SCHEMA closed; CREATE VIEW closed.mine AS SELECT id FROM public.listed;

-- change
-- lockstep: irreversible
CREATE OR REPLACE VIEW listed AS SELECT id, size FROM items;

-- afterwards
SELECT size FROM listed;
