CREATE TABLE notes (id bigint NOT NULL, kind text) PARTITION BY LIST (kind);
CREATE TABLE notes_plain PARTITION OF notes FOR VALUES IN (NULL, 'plain');
INSERT INTO notes VALUES (1, NULL), (2, 'plain');
-- change
ALTER TABLE notes DETACH PARTITION notes_plain;
