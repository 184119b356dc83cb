-- A rollback restores a check with the texts that it had.
-- keeps: ok? 👍
CREATE TABLE items (id int PRIMARY KEY, mood varchar(9), CONSTRAINT kind CHECK (mood <> '👎'), CONSTRAINT sure CHECK (mood <> 'ok? 👍')) CHARSET utf8mb4;
INSERT INTO items VALUES (1, '????');
-- change
ALTER TABLE items DROP CHECK kind;
