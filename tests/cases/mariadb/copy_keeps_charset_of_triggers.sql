-- The triggers of a copied table read their texts in the character set and collation of the session that created them.
CREATE TABLE notes (id int NOT NULL PRIMARY KEY, bytes varbinary(9), marked varchar(9), is_same int) DEFAULT CHARSET=utf8mb4;
-- owner: SET NAMES latin1 COLLATE latin1_bin; CREATE TRIGGER fill BEFORE INSERT ON notes FOR EACH ROW SET NEW.bytes = 'é', NEW.marked = concat(_utf8mb4'é', N'ü'), NEW.is_same = 'a' = 'A'
INSERT INTO notes (id) VALUES (1);

-- change
ALTER TABLE notes MODIFY id bigint NOT NULL;

-- always
INSERT INTO notes (id) SELECT max(id) + 1 FROM notes;

-- nowhere
SELECT id, hex(bytes), marked, is_same FROM notes WHERE hex(bytes) <> 'C3A9' OR hex(marked) <> 'C3A9C3BC' OR is_same;

-- one way
