-- An empty table is altered at once, and the running release may still write to it.
-- hazard: violations_fail
-- hazard: upsert_duplicates
-- rows: counts 0
CREATE TABLE counts (day int NOT NULL PRIMARY KEY, kind int DEFAULT 0, total int);
-- file
ALTER TABLE counts DROP PRIMARY KEY, ADD PRIMARY KEY (day, kind);
