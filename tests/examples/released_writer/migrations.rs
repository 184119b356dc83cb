//! The files of the changes. Their bytes are such that any tidying before hashing changes a hash.

use lockstep_core::Engine;
use std::path::Path;
use std::{fs, io};

const FILES: [(&str, &str); 13] = [
    ("migrations/0001_users.sql", "CREATE TABLE users (id bigint PRIMARY KEY, name text NOT NULL, mail text);\n"),
    (
        "migrations/0002_orders.sql",
        "-- Written on Windows.\r\n\
         CREATE TABLE orders (\r\n\tid bigint PRIMARY KEY,  \r\n\ttotal integer NOT NULL /* in cents */\r\n);\r\n\r\n",
    ),
    (
        "migrations/0003_handle/up.sql",
        "\u{feff}-- With a byte order mark, é and e\u{301}, and no newline at its end.\n\
         -- lockstep: backfill handle = upper(name)\n\
         alter table users add column handle varchar(40)",
    ),
    // The view reads two tables: of a single one, PostgreSQL 16 stopped printing the name before a column.
    (
        "migrations/0004_names.sql",
        "-- +goose Up\n\
         CREATE VIEW names AS SELECT a.id, b.name FROM users a JOIN users b ON b.id = a.id;\n\n\
         -- +goose Down\nDROP VIEW names;\n",
    ),
    (
        "migrations/0005_tax.toml",
        r#"# A plan file.
engine = "{engine}"
description = "orders get a tax"
touches = ["orders"]
block_deadline_minutes = 90

[[step]]
name = "add tax"
phase = "expand"
execute = ["ALTER TABLE orders ADD COLUMN tax integer"]
revert  = ['ALTER TABLE orders DROP COLUMN tax']

[[step]]
name = "fill tax"
phase = "backfill"
backfill = { table = "orders", key = ["id"], set = "tax = total - 90", where = "tax IS NULL", batch_rows = 2 }

[[step]]
name = "check tax"
phase = "validate"
assert = [{ name = "all orders have a tax", violations = "SELECT id FROM orders WHERE tax IS NULL" }]

[throttle]
replication_lag = "10s"

[thresholds]
execute_duration = "1h"
"#,
    ),
    ("migrations/0006_email.sql", "ALTER TABLE users RENAME COLUMN mail TO email;\n"),
    ("migrations/0007_notes.sql", "CREATE TABLE notes (id bigint PRIMARY KEY, body text);\n"),
    (
        "by-hand/visits.sql",
        "-- lockstep: as-written\n-- lockstep: touches visits\nCREATE TABLE visits (id bigint PRIMARY KEY);\nCOMMIT;\nINSERT INTO visits SELECT 1 FROM orders WHERE total IN (200, 300);\n",
    ),
    ("withdrawn/mood.sql", "ALTER TYPE mood ADD VALUE 'bad';\n"),
    ("withdrawn/recount.sql", "-- lockstep: job recount touches orders\n"),
    ("withdrawn/fax.sql", "ALTER TABLE users ADD COLUMN fax text;\n"),
    (
        "withdrawn/pager.toml",
        r#"engine = "{engine}"
touches = ["users"]

[[step]]
name = "add pager"
phase = "expand"
approval = true
execute = ["ALTER TABLE users ADD COLUMN pager text"]
revert = ["ALTER TABLE users DROP COLUMN pager"]
"#,
    ),
    (
        "withdrawn/duplicate.toml",
        r#"engine = "{engine}"
touches = ["users"]

[[step]]
name = "add a second user 1"
phase = "expand"
execute = ["INSERT INTO users (id, name) VALUES (1, 'twin')"]
revert = ["DELETE FROM users WHERE name = 'twin'"]
"#,
    ),
];

/// Writes `migrations`, and beside it `withdrawn` with the changes that are not to settle.
pub(super) fn write(engine: Engine, directory: &Path) -> io::Result<()> {
    for (path, text) in FILES {
        let file = directory.join(path);
        fs::create_dir_all(file.parent().expect("it is in a folder"))?;
        fs::write(file, text.replace("{engine}", engine.name()))?;
    }
    Ok(())
}
