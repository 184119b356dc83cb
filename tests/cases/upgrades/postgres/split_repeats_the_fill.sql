-- After a split, the DELETE would take the rows that the first part has missed. The remedy says to fill those first.
-- gap: depends_on_late_step
-- advice: Begin the second release by repeating the UPDATE
CREATE TABLE note (id int PRIMARY KEY);
CREATE TABLE doc (id int PRIMARY KEY, note_id int);
INSERT INTO note VALUES (1), (2);
INSERT INTO doc VALUES (1, 1);
-- file
ALTER TABLE note ADD doc_id int;
UPDATE note SET doc_id = (SELECT id FROM doc WHERE note_id = note.id);
DELETE FROM note WHERE doc_id IS NULL;
ALTER TABLE note ALTER doc_id SET NOT NULL;
CREATE UNIQUE INDEX ON note (doc_id);
