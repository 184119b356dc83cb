//! A public linter of migrations, squawk, reads every statement that is planned for PostgreSQL, step by step as they are run.
//! `cargo xtask test` installs it.
//!
//! What is a matter of style is switched off, a rule at a time; what is safe where it stands is allowed, a finding at a time.

use lockstep_cases::{Case, Kind};
use lockstep_core::Engine;
use lockstep_core::step::{Action, Phase, Step};
use lockstep_planner::Target;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Rules that are switched off, and why.
const OFF: [(&str, &str); 7] = [
    (
        "require-lock-timeout",
        "agents set `lock_timeout` for every statement, try again, and give way to whoever waits",
    ),
    (
        "require-statement-timeout",
        "agents watch a statement themselves: a validation may take as long as its table is large",
    ),
    (
        "prefer-robust-stmts",
        "the ledger says what was run: IF EXISTS would hide that a database is not what it should be",
    ),
    ("prefer-bigint-over-int", "the type is the author's choice"),
    (
        "prefer-text-field",
        "the type is the author's choice; a longer `varchar` is only ever a catalog change, another length gets a second column",
    ),
    ("prefer-identity", "the author's choice"),
    ("require-enum-value-ordering", "where a new value stands is the author's choice"),
];

/// Rules of what may break clients. A Contract step runs only when every client has acknowledged that it does without what goes,
/// so there they find nothing.
const OF_CLIENTS: [&str; 2] = ["ban-", "renaming-"];

const EMPTY: &str = "the table is proven to be empty on every node before the step";
const NEW: &str = "the table is made by a step before it in the same change: nobody uses it";
const OWN: &str = "what goes was made by a step before it in the same change";
const STILL_THERE: &str = "the old name stays, as a view or a domain made in the same transaction";
const PARTS: &str = "only the whole, which has no rows of its own: its parts are built online";
const ADOPTED: &str = "the table adopts the validated keys of its partitions, and reads no row";
const NO_CLIENT: &str = "no statement of a client says this name";
const EXCHANGED: &str = "another one of the same name takes its place in the same transaction";
const UNENFORCED: &str = "it is NOT ENFORCED: no row is looked at";
const UNKNOWN_CLAUSE: &str = "the linter does not know this clause in ADD COLUMN; the server runs it";
const MORE: &str = "more is accepted from there on; readers that rely on it are the author's to know";

/// A rule, why what it finds is safe, and the goldens in which it finds it.
const ALLOWED: [(&str, &str, &[&str]); 52] = [
    (
        "ban-drop-constraint",
        OWN,
        &[
            "add_column_fill_beside_trigger",
            "add_column_identity",
            "add_column_identity_goes_on",
            "add_column_identity_options",
            "add_column_not_null_empty",
            "add_column_primary_key",
            "add_column_serial",
            "add_column_volatile",
            "add_columns_in_one_pass",
            "add_primary_key",
            "alter_type_with_default",
            "add_key_partitioned",
            "alter_type_citext",
            "alter_type_citext_twice",
            "alter_type_composite_key",
            "alter_type_identity_key",
            "alter_type_key_and_child",
            "alter_type_of_numbered",
            "alter_type_primary_key",
            "alter_type_swap",
            "alter_type_using_cast",
            "backfill_fires_trigger",
            "drop_column",
            "drop_column_revert",
            "drop_not_null",
            "foreign_key_kept_while_widened",
            "partition_attach",
            "set_not_null",
            "steps_follow_release",
            "update_new_column_not_null",
        ],
    ),
    (
        "require-concurrent-index-deletion",
        "only a failed rollback leaves the index, and the swap of keys locks the table anyway",
        &["exchange_apart", "replace_primary_key"],
    ),
    (
        "ban-drop-constraint",
        MORE,
        &["alter_constraint_not_enforced", "drop_constraint", "foreign_key_gets_other_action"],
    ),
    ("ban-drop-constraint", EXCHANGED, &["exchange"]),
    (
        "ban-drop-view",
        EXCHANGED,
        &["exchange", "exchange_apart", "rename_table_under_view", "view_again_with_grant", "view_drop_cascade"],
    ),
    ("ban-drop-function", EXCHANGED, &["exchange"]),
    ("ban-drop-function", OWN, &["update_new_column_not_null"]),
    ("renaming-object", NO_CLIENT, &["replace_unique_index_same_name"]),
    ("ban-drop-not-null", MORE, &["drop_column", "drop_column_revert", "drop_not_null"]),
    (
        "ban-drop-default",
        OWN,
        &["add_column_identity", "add_column_identity_goes_on", "add_column_identity_options"],
    ),
    ("ban-drop-default", EXCHANGED, &["serial_to_identity"]),
    (
        "ban-drop-sequence",
        OWN,
        &[
            "add_column_identity",
            "add_column_identity_goes_on",
            "add_column_identity_options",
            "drop_what_the_change_made",
        ],
    ),
    (
        "ban-drop-table",
        OWN,
        &[
            "drop_table_the_change_made",
            "drop_what_the_change_made",
            "foreign_table",
            "update_from",
            "update_from_table_of_the_change",
            "update_small_without_key",
        ],
    ),
    (
        "ban-alter-identity",
        OWN,
        &["add_column_identity", "add_column_identity_goes_on", "add_column_identity_options"],
    ),
    ("ban-set-schema", STILL_THERE, &["set_schema"]),
    (
        "renaming-table",
        STILL_THERE,
        &[
            "alter_table_of_other_relations",
            "hostile_names",
            "rename_table",
            "rename_table_in_function",
            "rename_table_under_view",
        ],
    ),
    ("renaming-table", NEW, &["several_statements"]),
    ("renaming-column", NEW, &["several_statements"]),
    ("renaming-object", NEW, &["change_what_the_change_made", "domain_rename"]),
    ("renaming-object", STILL_THERE, &["enum_remove_value", "type_rename"]),
    (
        "ban-alter-domain-with-add-constraint",
        "no column is of the domain, or the check is NOT VALID: no row is looked at",
        &["alter_domain"],
    ),
    (
        "renaming-object",
        NO_CLIENT,
        &[
            "add_not_null_constraint",
            "rename_not_null_of_default_name",
            "alter_domain",
            "alter_table_of_other_relations",
            "foreign_key_kept_while_renamed",
            "foreign_key_kept_while_widened",
            "function_with_cost",
            "rename_column_in_function",
            "rename_constraint_and_index",
            "rename_index_of_key",
            "rename_objects",
            "steps_follow_release",
        ],
    ),
    ("adding-field-with-default", EMPTY, &["add_column_stored_empty", "add_column_without_key_empty"]),
    (
        "changing-column-type",
        "only the collation of a column without an index: no row is looked at",
        &["alter_type_collation"],
    ),
    ("changing-column-type", EMPTY, &["alter_type_of_key_empty"]),
    (
        "changing-column-type",
        "wider within the same bytes: the server notes it in its catalog",
        &["alter_type_widening"],
    ),
    (
        "require-concurrent-index-creation",
        NEW,
        &["create_table_as", "materialized_view", "materialized_view_with_no_data"],
    ),
    ("adding-required-field", NEW, &["create_table"]),
    ("adding-not-nullable-field", NEW, &["create_table"]),
    ("constraint-missing-not-valid", NEW, &["change_what_the_change_made", "create_table_as"]),
    ("adding-serial-primary-key-field", NEW, &["create_table_as"]),
    ("adding-foreign-key-constraint", NEW, &["change_what_the_change_made", "create_table_as"]),
    ("constraint-missing-not-valid", EMPTY, &["add_exclusion_empty", "temporal_key_of_empty_table"]),
    ("adding-serial-primary-key-field", EMPTY, &["temporal_key_of_empty_table"]),
    ("constraint-missing-not-valid", UNENFORCED, &["add_constraint_not_enforced"]),
    ("adding-foreign-key-constraint", UNENFORCED, &["add_constraint_not_enforced"]),
    (
        "adding-field-with-default",
        "a virtual column is not stored: no row is written",
        &["add_column_virtual", "add_column_virtual_refused"],
    ),
    (
        "identifier-too-long",
        "the author wrote it, and the planner cuts it as the server does",
        &["names_folded_and_cut"],
    ),
    ("constraint-missing-not-valid", ADOPTED, &["add_foreign_key_partitioned"]),
    ("adding-foreign-key-constraint", ADOPTED, &["add_foreign_key_partitioned"]),
    ("constraint-missing-not-valid", PARTS, &["add_key_partitioned"]),
    ("disallowed-unique-constraint", PARTS, &["add_key_partitioned"]),
    ("adding-serial-primary-key-field", PARTS, &["add_key_partitioned"]),
    (
        "require-concurrent-index-creation",
        PARTS,
        &[
            "create_index_on_only",
            "create_index_partitioned",
            "create_index_partitioned_there",
            "rename_column_partitioned_key",
        ],
    ),
    (
        "require-concurrent-index-deletion",
        "an index on a partitioned table cannot go any other way",
        &["drop_index_partitioned", "rename_column_partitioned_key"],
    ),
    (
        "ban-alter-identity",
        "a column that had no identity gets one: clients that write it still can",
        &["identity_add"],
    ),
    ("renaming-object", NO_CLIENT, &["statistics_and_settings"]),
    (
        "require-concurrent-partition-detach",
        "PostgreSQL 13 has no other way, and the lock is held for a moment only",
        &["partition_detach", "restored_partition_of_null"],
    ),
    ("ban-char-field", "the column that is renamed has this type already", &["restored_defaults"]),
    ("ban-drop-not-null", "the domain accepts NULL already", &["restored_what_was_there"]),
    ("syntax-error", UNKNOWN_CLAUSE, &["typed_column_compression", "typed_column_storage"]),
    ("syntax-error", "the linter knows only one order of the options", &["typed_extension_options"]),
];

/// Plans for the oldest and the newest release that Lockstep knows differ.
const VERSIONS: [u32; 2] = [13, 18];

/// What the linter finds.
#[derive(Debug)]
struct Finding {
    golden: String,
    phase: String,
    rule: String,
    /// As it says it.
    line: String,
}

#[test]
fn nothing_is_found_but_what_is_allowed() {
    let mut findings: Vec<Finding> = VERSIONS.into_iter().flat_map(of_goldens).collect();
    findings.retain(|finding| {
        let is_of_clients = OF_CLIENTS.iter().any(|prefix| finding.rule.starts_with(prefix));
        !(is_of_clients && finding.phase == Phase::Contract.name())
    });
    let allowed: Vec<(&str, &str)> =
        ALLOWED.iter().flat_map(|(rule, _, goldens)| goldens.iter().map(move |golden| (*rule, *golden))).collect();
    let is =
        |finding: &Finding, allowed: &(&str, &str)| (finding.rule.as_str(), finding.golden.as_str()) == *allowed;
    let is_allowed = |finding: &&Finding| allowed.iter().any(|allowed| is(finding, allowed));
    let unknown: BTreeSet<_> =
        findings.iter().filter(|finding| !is_allowed(finding)).map(|finding| &finding.line).collect();
    assert!(unknown.is_empty(), "{unknown:#?}");
    let stale: Vec<_> =
        allowed.iter().filter(|allowed| !findings.iter().any(|finding| is(finding, allowed))).collect();
    assert!(stale.is_empty(), "the linter finds nothing of the kind any more: {stale:#?}");
}

/// The linter is there, and rules that are not switched off work.
#[test]
fn what_takes_a_lock_for_long_is_found() {
    let folder = folder("control");
    std::fs::write(folder.join("control.1.expand.sql"), "CREATE INDEX i ON t (a);\n").unwrap();
    let found = lint(&folder, 13, false);
    assert!(found.iter().any(|finding| finding.rule == "require-concurrent-index-creation"), "{found:?}");
}

/// Findings in what is planned of all goldens for a release.
fn of_goldens(version: u32) -> Vec<Finding> {
    let target = Target { engine: Engine::Postgres, version };
    let (in_transaction, alone) =
        (folder(&format!("{version}-in-transaction")), folder(&format!("{version}-alone")));
    for golden in Case::in_folder(Kind::Golden, Engine::Postgres).unwrap() {
        let (stem, Ok(plan)) = (&golden.name, golden.plan_from_text(target)) else { continue };
        for (number, step) in plan.change.steps.iter().enumerate() {
            let Some((text, transactional)) = script(step) else { continue };
            let folder = if transactional { &in_transaction } else { &alone };
            std::fs::write(folder.join(format!("{stem}.{}.{}.sql", number + 1, step.phase)), text).unwrap();
        }
    }
    lint(&in_transaction, version, true).into_iter().chain(lint(&alone, version, false)).collect()
}

/// What a step runs, and whether in one transaction.
fn script(step: &Step) -> Option<(String, bool)> {
    match &step.forward {
        Action::Statements { statements, transactional } => Some((statements.join(";\n") + ";\n", *transactional)),
        Action::Backfill(backfill) => Some((backfill.statement(None) + ";\n", true)),
        Action::Nothing | Action::Assert { .. } => None,
    }
}

/// Empty.
fn folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("squawk").join(name);
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).unwrap();
    folder
}

/// Findings in the files of a folder.
fn lint(folder: &Path, version: u32, in_transaction: bool) -> Vec<Finding> {
    let program = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/tools/squawk/bin/squawk");
    let mut squawk = Command::new(&program);
    squawk.current_dir(folder).args(["--reporter", "gcc", "--pg-version", &format!("{version}.0")]);
    for (rule, _) in OFF {
        squawk.args(["--exclude", rule]);
    }
    if in_transaction {
        squawk.arg("--assume-in-transaction");
    }
    let files = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().file_name());
    let output = squawk.args(files).output().unwrap_or_else(|error| {
        panic!("no linter at {}: {error}; `cargo xtask test` installs it", program.display())
    });
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success() || !text.is_empty(), "{}", String::from_utf8_lossy(&output.stderr));
    text.lines().map(finding).collect()
}

/// `GOLDEN.STEP.PHASE.sql:LINE:COLUMN: LEVEL: RULE TEXT`
fn finding(line: &str) -> Finding {
    let read = || {
        let (place, rest) = line.split_once(": ")?;
        let mut parts = place.split('.');
        let (golden, phase) = (parts.next()?.to_owned(), parts.nth(1)?.to_owned());
        let (_, said) = rest.split_once(": ")?;
        Some(Finding { golden, phase, rule: said.split(' ').next()?.to_owned(), line: line.to_owned() })
    };
    read().unwrap_or_else(|| panic!("what the linter says is not understood: {line}"))
}
