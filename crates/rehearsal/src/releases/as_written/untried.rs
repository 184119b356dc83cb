//! What a file does that generated rows and statements cannot try.

use crate::releases::Catalog;
use crate::releases::definition::bare;
use lockstep_core::Engine;
use lockstep_core::schema::Table;
use lockstep_sql::session::begins_with_any;
use lockstep_sql::token::opened;
use std::collections::BTreeSet;

/// Beginnings of the statements that run code, or compute what later ones run.
const CODE: [&str; 8] = ["do", "set", "select", "prepare", "execute", "call", "begin", "if"];

/// A line for each of the `old` release's objects that a step changes, but no generated statement uses as the application does.
pub(crate) fn changes(old: &Catalog, before: &Catalog, after: &Catalog) -> Vec<String> {
    let mut changed = Vec::new();
    for kind in ["function", "procedure", "sequence"] {
        for (name, definition) in old.schema.objects.get(kind).into_iter().flatten() {
            let is_fired_by_writes = definition.to_lowercase().contains("returns trigger");
            if !is_fired_by_writes && before.object(kind, name) != after.object(kind, name) {
                changed.push(format!("{kind} {name}"));
            }
        }
    }
    for name in old.schema.tables.keys() {
        let [before, after] = [before, after].map(|catalog| catalog.schema.tables.get(name));
        // The file is refused unless such a table has the old one's policies.
        let is_changed = |(before, after): (&Table, &Table)| {
            before.options != after.options && (before.is_partitioned() || !after.is_partitioned())
        };
        if before.zip(after).is_some_and(is_changed) {
            changed.push(format!("the options or policies of {name}"));
        }
    }
    let has = |catalog: &Catalog, relation: &String, right: &String| {
        catalog.rights.get(relation).is_some_and(|rights| rights.contains_key(right))
    };
    for (relation, rights) in &old.rights {
        let mut granted = rights.iter().filter(|(_, is_owner)| !**is_owner).map(|(right, _)| right);
        let lost = granted.find(|right| has(before, relation, right) && !has(after, relation, right));
        changed.extend(lost.map(|right| format!("{right} on {relation}")));
    }
    changed.into_iter().map(|what| format!("{what}, which the file changes")).collect()
}

/// A line for what the statements may do otherwise on a node's rows.
pub(crate) fn of_rows(engine: Engine, statements: &[String], old: &Catalog) -> Option<String> {
    let words = |sql: &String| Vec::from_iter(opened(engine, sql).iter().map(|token| token.value.to_lowercase()));
    let is_routine = |word: &String| word == "function" || word == "procedure";
    let is_code = |sql: &&String| {
        begins_with_any(engine, sql, &CODE)
            || (begins_with_any(engine, sql, &["create"])
                && words(sql).iter().take_while(|word| *word != "(").any(is_routine))
    };
    let mut code = Vec::from_iter(statements.iter().filter(is_code).flat_map(words));
    let routines = ["function", "procedure"].iter().filter_map(|kind| old.schema.objects.get(*kind)).flatten();
    let is_called = |name: &str| code.contains(&bare(engine, name.split('(').next().unwrap_or(name)));
    code.extend(Vec::from_iter(routines.filter(|(name, _)| is_called(name)).flat_map(|(_, body)| words(body))));

    let tables = BTreeSet::from_iter(old.schema.tables.keys().map(|table| bare(engine, table)));
    let read = code.iter().enumerate().filter(|(_, word)| *word == "from" || *word == "join");
    // A schema and a dot may come first.
    let read = read.flat_map(|(at, _)| code.iter().skip(at + 1).take(3)).find(|word| tables.contains(*word));
    let has_ddl = code.iter().any(|word| matches!(&**word, "alter" | "drop" | "truncate" | "rename" | "revoke"));
    let branches =
        read.filter(|_| has_ddl).map(|table| format!("code whose DDL may depend on the rows of {table}"));

    let sets_sequence = |word: &String| engine == Engine::Postgres && (word == "restart" || word == "setval");
    let sets_sequence = statements.iter().flat_map(words).any(|word| sets_sequence(&word));
    branches
        .or_else(|| sets_sequence.then(|| "a sequence that the file sets, whose numbers may be in use".to_owned()))
}
