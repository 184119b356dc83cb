CREATE TABLE notes (id int PRIMARY KEY, shared boolean NOT NULL, state text);
-- change
ALTER TABLE notes ENABLE ROW LEVEL SECURITY;
CREATE POLICY "Members can rename their notes" ON notes USING (shared);
CREATE POLICY active ON notes USING (state <> 'disable');
