
-- MySQL only.
CREATE TABLE places (
    spot point NOT NULL SRID 4326,
    name varchar(40),
    description text,
    SPATIAL KEY by_spot (spot),
    KEY unused (name) INVISIBLE,
    KEY by_expression ((concat(name, 'it''s')) DESC, name),
    FULLTEXT KEY by_pairs (description) WITH PARSER ngram,
    CONSTRAINT advisory CHECK (name <> '') NOT ENFORCED
);
