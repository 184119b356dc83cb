//! Optional clauses of each engine's grammar, and where they stand. Their tokens are separated by single spaces.

use lockstep_core::Engine;

/// Clauses that exclude each other.
pub(super) struct Family {
    /// The first words of the statements that can have them.
    pub(super) statements: &'static [&'static str],
    pub(super) place: Place,
    pub(super) clauses: &'static [&'static str],
}

/// Where a clause stands.
pub(super) enum Place {
    /// Right after one of these phrases.
    After(&'static [&'static str]),
    /// At the end of an item of a list, if the item has one of these phrases.
    EndOf(&'static [&'static str]),
    /// At the end of the statement.
    End,
}

use Place::{After, End, EndOf};

pub(super) fn of(engine: Engine) -> &'static [Family] {
    match engine {
        Engine::Postgres => POSTGRES,
        Engine::Sqlite => SQLITE,
        Engine::Mariadb | Engine::Mysql => MYSQL,
    }
}

const fn family(statements: &'static [&'static str], place: Place, clauses: &'static [&'static str]) -> Family {
    Family { statements, place, clauses }
}

const ALTER: &[&str] = &["ALTER TABLE"];
const TABLE: &[&str] = &["ALTER TABLE", "CREATE TABLE"];
const INDEX: &[&str] = &["CREATE INDEX", "CREATE UNIQUE INDEX"];
const COLUMN: Place = EndOf(&["ADD COLUMN", "MODIFY", "CHANGE"]);
const KEY: Place = EndOf(&["ADD PRIMARY KEY", "ADD INDEX", "ADD UNIQUE", "ADD KEY", "ADD FULLTEXT"]);
const REFERENCES: Place = EndOf(&["REFERENCES"]);
const ON_DELETE: &[&str] = &["ON DELETE CASCADE", "ON DELETE SET NULL", "ON DELETE RESTRICT"];
const ON_UPDATE: &[&str] = &["ON UPDATE CASCADE", "ON UPDATE SET NULL", "ON UPDATE NO ACTION"];
const DEFERRAL: &[&str] = &["DEFERRABLE INITIALLY DEFERRED", "DEFERRABLE INITIALLY IMMEDIATE"];

const MYSQL: &[Family] = &[
    family(ALTER, After(&["ALTER"]), &["IGNORE", "ONLINE"]),
    family(ALTER, End, &["PARTITION BY KEY ( ) PARTITIONS 4", "REMOVE PARTITIONING"]),
    family(ALTER, End, &[", ALGORITHM = COPY", ", COMMENT = 'other'", ", FORCE", ", ORDER BY id"]),
    family(ALTER, COLUMN, &["NOT NULL", "DEFAULT 7", "COMMENT 'other'", "INVISIBLE"]),
    family(ALTER, COLUMN, &["UNIQUE", "PRIMARY KEY"]),
    family(ALTER, COLUMN, &["REFERENCES users ( id )"]),
    family(ALTER, COLUMN, &["CHECK ( 7 > 0 )", "CONSTRAINT other CHECK ( 7 > 0 )"]),
    family(ALTER, COLUMN, &["COLUMN_FORMAT FIXED", "STORAGE DISK"]),
    family(ALTER, COLUMN, &["FIRST"]),
    family(ALTER, COLUMN, &["AUTO_INCREMENT", "COLLATE ascii_bin"]),
    family(ALTER, KEY, &["COMMENT 'other'", "USING HASH", "KEY_BLOCK_SIZE = 4", "INVISIBLE"]),
    family(ALTER, EndOf(&["CHECK"]), &["NOT ENFORCED"]),
    family(ALTER, After(&["FOREIGN KEY"]), &["other"]),
    family(ALTER, REFERENCES, &["MATCH FULL"]),
    family(ALTER, REFERENCES, ON_DELETE),
    family(ALTER, REFERENCES, ON_UPDATE),
    family(INDEX, End, &["COMMENT 'other'", "INVISIBLE", "LOCK = NONE", "LOCK = NONE COMMENT 'other'"]),
    family(&["CREATE"], After(&["CREATE"]), &["TEMPORARY"]),
    family(&["CREATE"], After(&["CREATE"]), &["DEFINER = invoker", "SQL SECURITY INVOKER", "ALGORITHM = MERGE"]),
    family(&["DROP"], After(&["DROP"]), &["TEMPORARY"]),
    family(&["DROP"], End, &["CASCADE", "CASCADE , other"]),
    family(&["UPDATE", "DELETE", "INSERT"], After(&["UPDATE", "DELETE", "INSERT"]), &["IGNORE", "LOW_PRIORITY"]),
    family(&["UPDATE", "DELETE"], End, &["ORDER BY id DESC", "LIMIT 7"]),
    family(&["INSERT"], End, &["ON DUPLICATE KEY UPDATE id = 7"]),
];

const SQLITE: &[Family] = &[
    family(
        ALTER,
        COLUMN,
        &["NOT NULL DEFAULT 7", "NOT NULL ON CONFLICT IGNORE DEFAULT 7", "UNIQUE", "COLLATE NOCASE"],
    ),
    family(ALTER, COLUMN, &["CHECK ( 7 > 0 )", "REFERENCES users ( id )"]),
    family(TABLE, REFERENCES, ON_DELETE),
    family(TABLE, REFERENCES, ON_UPDATE),
    family(TABLE, REFERENCES, DEFERRAL),
    family(&["CREATE TABLE"], End, &["STRICT", "WITHOUT ROWID"]),
    family(INDEX, End, &["WHERE 7 > 0"]),
    family(&["CREATE"], After(&["CREATE"]), &["TEMP"]),
    family(&["UPDATE", "INSERT"], After(&["UPDATE", "INSERT"]), &["OR IGNORE", "OR REPLACE"]),
    family(&["UPDATE", "DELETE"], End, &["LIMIT 7", "RETURNING 7"]),
    family(&["INSERT"], After(&["SELECT"]), &["DISTINCT"]),
    family(&["INSERT"], End, &["WHERE 7 > 0", "ORDER BY 1 DESC", "LIMIT 7", "ON CONFLICT DO NOTHING"]),
    // Between the statements of a rebuild, too.
    family(&["CREATE TABLE", "INSERT", "DROP TABLE"], End, &["; PRAGMA user_version = 7"]),
];

const POSTGRES: &[Family] = &[
    family(ALTER, After(&["ALTER TABLE"]), &["ONLY"]),
    family(ALTER, COLUMN, &["NOT NULL", "DEFAULT 7", "UNIQUE", "CHECK ( 7 > 0 )", "REFERENCES users ( id )"]),
    family(
        ALTER,
        COLUMN,
        &["COLLATE \"C\"", "COMPRESSION pglz", "STORAGE MAIN", "GENERATED ALWAYS AS ( 7 ) STORED"],
    ),
    family(ALTER, EndOf(&["TYPE"]), &["COLLATE \"C\"", "USING 7"]),
    family(ALTER, After(&["UNIQUE"]), &["NULLS NOT DISTINCT"]),
    family(
        ALTER,
        EndOf(&["UNIQUE", "PRIMARY KEY"]),
        &["INCLUDE ( id )", "WITH ( fillfactor = 70 )", "USING INDEX TABLESPACE other"],
    ),
    family(ALTER, EndOf(&["UNIQUE", "PRIMARY KEY", "REFERENCES", "ALTER CONSTRAINT"]), DEFERRAL),
    family(
        ALTER,
        EndOf(&["CHECK", "REFERENCES", "ALTER CONSTRAINT"]),
        &["NOT VALID", "NO INHERIT", "NOT ENFORCED"],
    ),
    family(ALTER, REFERENCES, &["MATCH FULL"]),
    family(ALTER, REFERENCES, ON_DELETE),
    family(ALTER, REFERENCES, ON_UPDATE),
    family(ALTER, EndOf(&["DROP"]), &["CASCADE"]),
    family(INDEX, After(&["ON"]), &["ONLY"]),
    family(
        INDEX,
        End,
        &["INCLUDE ( id )", "NULLS NOT DISTINCT", "WITH ( fillfactor = 70 )", "TABLESPACE other", "WHERE 7 > 0"],
    ),
    family(&["CREATE TABLE"], End, &["WITH ( fillfactor = 70 )", "TABLESPACE other", "PARTITION BY HASH ( id )"]),
    family(&["CREATE"], After(&["CREATE"]), &["TEMPORARY", "UNLOGGED"]),
    family(&["CREATE VIEW", "CREATE OR REPLACE VIEW"], End, &["WITH CHECK OPTION"]),
    family(&["CREATE MATERIALIZED VIEW", "REFRESH"], End, &["WITH NO DATA"]),
    family(&["DROP", "TRUNCATE", "REVOKE"], End, &["CASCADE"]),
    family(&["GRANT"], End, &["WITH GRANT OPTION"]),
    family(&["UPDATE", "DELETE"], After(&["UPDATE", "DELETE FROM"]), &["ONLY"]),
    family(&["INSERT"], End, &["ON CONFLICT DO NOTHING"]),
];
