-- Everything that introspection reads or normalises, in spellings that it must rewrite.

CREATE TABLE Customers (
    ID INTEGER PRIMARY KEY AUTOINCREMENT,   -- a comment
    "Name" VarChar ( 80 ) NOT NULL ON CONFLICT IGNORE COLLATE NoCase,
    [order] /* a reserved word */ INT DEFAULT -1 CHECK ([order] >= -1),
    `größe` REAL DEFAULT .5,
    "two words" TEXT DEFAULT "a text in double quotes",
    'quoted as text' TEXT DEFAULT Bare,
    "2nd" BLOB DEFAULT X'00ff',
    untyped DEFAULT NULL,
    active BOOLEAN DEFAULT TRUE,
    joined TEXT DEFAULT CURRENT_TIMESTAMP,
    code TEXT DEFAULT (LOWER('MiXed') || 'it''s') UNIQUE,
    initial TEXT GENERATED ALWAYS AS (SubStr("Name", 1, 1)) STORED,
    label AS ("Name" || "no column" || CAST([order] AS "TEXT")),
    CONSTRAINT named CHECK ("Name" <> "Nobody" COLLATE "nocase"),
    CHECK (length(code) < 100 AND "rowid" > 0)
);

CREATE TABLE orders (
    customer INTEGER NOT NULL REFERENCES Customers ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED,
    number INTEGER NOT NULL,
    total REAL,
    extra ANY,
    PRIMARY KEY (customer ASC, number DESC),
    UNIQUE (number, total) ON CONFLICT REPLACE
) STRICT, WITHOUT ROWID;

CREATE TABLE items (
    id INTEGER,
    customer INTEGER REFERENCES Customers (ID) NOT DEFERRABLE,
    number INTEGER,
    sku TEXT,
    PRIMARY KEY (id AUTOINCREMENT),
    UNIQUE (sku COLLATE RTRIM),
    UNIQUE (number ASC, customer),
    FOREIGN KEY (customer, number) REFERENCES orders (customer, number)
        ON UPDATE SET NULL ON DELETE RESTRICT DEFERRABLE INITIALLY IMMEDIATE
);

CREATE TABLE backwards (id INTEGER PRIMARY KEY DESC, value NUMERIC(10,2));
CREATE TABLE strict_only (id INT PRIMARY KEY) STRICT;
CREATE TABLE "Odd ""Name""" (a, b);
CREATE TABLE copied AS SELECT ID, "Name" FROM Customers;

-- SQLite rewrites the text of these.
CREATE TABLE before_rename (a INT CHECK (a > 0), gone INT);
CREATE INDEX renamed_a ON before_rename (a);
ALTER TABLE before_rename RENAME TO renamed;
ALTER TABLE renamed RENAME COLUMN a TO "B";
ALTER TABLE renamed DROP COLUMN gone;
ALTER TABLE renamed ADD COLUMN added TEXT NOT NULL DEFAULT '';

CREATE VIRTUAL TABLE search USING FTS5 (title, Body, tokenize = 'porter');
CREATE VIRTUAL TABLE places USING rtree(id, x_min, x_max);

CREATE INDEX IF NOT EXISTS Customers_Name ON customers ("Name" COLLATE BINARY DESC, [order]);
CREATE UNIQUE INDEX customers_code ON Customers (LOWER(code)) WHERE active AND code <> "None";

CREATE VIEW Totals (who, "How Much") AS
    SELECT "Name", SUM(total) FROM Customers JOIN "ORDERS" ON customer = ID WHERE code <> "Unknown" GROUP BY 1;

CREATE TRIGGER Touch AFTER UPDATE OF "Name" ON CUSTOMERS FOR EACH ROW WHEN NEW.active
BEGIN
    -- a comment
    UPDATE items SET sku = "Renamed" WHERE customer = NEW."ID";
END;

CREATE TRIGGER totals_delete INSTEAD OF DELETE ON Totals BEGIN SELECT RAISE(ABORT, 'Read Only'); END;

-- The engine's own tables are left out.
ANALYZE;
