
-- MariaDB only.
CREATE SEQUENCE tickets START WITH 10 INCREMENT BY 2 MAXVALUE 1000 CACHE 5 CYCLE;
CREATE TABLE history (
    id bigint DEFAULT nextval(tickets),
    noise int WITHOUT SYSTEM VERSIONING,
    address inet6,
    KEY unused (noise) IGNORED
) WITH SYSTEM VERSIONING;
CREATE TABLE places (spot point NOT NULL, description text, SPATIAL KEY by_spot (spot), UNIQUE KEY long_key (description));
