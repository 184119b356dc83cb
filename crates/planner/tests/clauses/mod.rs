//! No clause of a PostgreSQL statement is lost: adding, removing or replacing one changes the plan, or gets a refusal.

use crate::golden;
use lockstep_core::{Engine, Step};
use lockstep_planner::script::Directive;
use lockstep_planner::{Target, plan, script};
use lockstep_sql::{Kind, pieces, postgres};
use std::collections::BTreeSet;

/// Appended to every statement.
const ADDED: [&str; 13] = [
    "COLLATE \"POSIX\"",
    "DEFAULT 7",
    "DEFERRABLE",
    "INCLUDE (id)",
    "NO INHERIT",
    "NOT ENFORCED",
    "NOT VALID",
    "ON DELETE SET DEFAULT",
    "TABLESPACE elsewhere",
    "USING INDEX TABLESPACE elsewhere",
    "WHERE false",
    "WITH (fillfactor = 55)",
    "WITH NO DATA",
];

/// Wherever the first stands, the second takes its place. An empty one removes the clause.
const REPLACED: [(&str, &str); 17] = [
    ("ALWAYS", "BY DEFAULT"),
    ("DEFERRABLE INITIALLY DEFERRED", "DEFERRABLE"),
    ("DESC", ""),
    ("DISABLE", "ENABLE"),
    ("ENABLE", "DISABLE"),
    ("INITIALLY DEFERRED", "INITIALLY IMMEDIATE"),
    ("NOT ENFORCED", "ENFORCED"),
    ("NOT NULL", ""),
    ("NOT VALID", ""),
    ("NULLS NOT DISTINCT", ""),
    ("ON DELETE CASCADE", ""),
    ("ON DELETE CASCADE", "ON UPDATE CASCADE"),
    ("PRIMARY KEY", "UNIQUE"),
    ("STORED", "VIRTUAL"),
    ("UNIQUE", ""),
    ("WITH GRANT OPTION", ""),
    ("WITHOUT OVERLAPS", ""),
];

/// The statement with one clause more, less or changed.
fn variants(sql: &str) -> Vec<String> {
    let mut variants: Vec<String> = ADDED.iter().map(|clause| format!("{sql} {clause}")).collect();
    let mut offset = 0;
    for piece in pieces(Engine::Postgres, sql) {
        let (before, rest) = sql.split_at(offset);
        for (clause, other) in REPLACED.iter().filter(|_| piece.kind == Kind::Word) {
            variants.extend(rest.strip_prefix(clause).map(|after| format!("{before}{other}{after}")));
        }
        offset += piece.text.len();
    }
    variants
}

/// The keywords of a statement, which goldens write in capitals. Each form is tried once, to save time.
fn form(sql: &str) -> Vec<String> {
    sql.split_whitespace()
        .filter(|word| word.bytes().all(|byte| byte.is_ascii_uppercase()))
        .map(str::to_owned)
        .collect()
}

#[test]
fn every_clause_changes_the_plan_or_is_refused() {
    let (mut forms, mut planned, mut lost) = (BTreeSet::new(), 0, Vec::new());
    for (stem, text) in golden::goldens(Engine::Postgres).1 {
        let (target, catalog) = golden::before_change(Target { engine: Engine::Postgres, version: 15 }, &stem, &text);
        let steps = |change: &str| -> Option<Vec<Step>> {
            Some(plan(target, "change.sql", &stem, change, &mut catalog.clone()).ok()?.change.steps)
        };
        let (_, change) = golden::parts(&stem, &text);
        let Some(original) = steps(change) else { continue };

        for statement in script::parse(Engine::Postgres, change).unwrap().statements {
            // What is not run, because its object already exists or does not, has no clause that could count.
            let is_skipped = || steps(&change.replacen(&statement.sql, "SELECT 1", 1)).as_ref() == Some(&original);
            // The directive `as` takes the place of USING, to which a COLLATE would belong. NOT ENFORCED implies NOT VALID.
            let has_as = statement.directives.iter().any(|directive| matches!(directive, Directive::As { .. }));
            let counts = |variant: &String| {
                !(variant.ends_with("NOT ENFORCED NOT VALID") || has_as && variant.ends_with(ADDED[0]))
            };
            let is_new = |variant: &String| counts(variant) && forms.insert(form(variant));
            for variant in variants(&statement.sql)
                .into_iter()
                .filter(is_new)
                .filter(|variant| postgres::parse(variant).is_ok())
            {
                planned += 1;
                if steps(&change.replacen(&statement.sql, &variant, 1)).as_ref() == Some(&original)
                    && !is_skipped()
                {
                    lost.push(format!("{stem}: {variant}"));
                }
            }
        }
    }
    assert!(lost.is_empty(), "these have the plan of their golden:\n{}", lost.join("\n"));
    assert!(planned > 200, "only {planned} variants are valid SQL");
}
