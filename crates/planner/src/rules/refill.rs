//! An UPDATE gives a new column its first values, and a later statement makes that column NOT NULL. Where no trigger can repeat the UPDATE
//! for the rows that the old release inserts meanwhile, it runs once more for them after that release has left.

use crate::catalog::Catalog;
use crate::draft::{Draft, Drafts, Finish, Role, switch, together};
use crate::name::{bare, has_word};
use crate::rules::outline::Outline;
use crate::rules::sqlite;
use crate::script::{Directive, ScriptStatement};
use crate::wording::hazard;
use lockstep_core::Engine;
use lockstep_core::step::Phase;
use lockstep_sql::token::{Reader, tokens};
use lockstep_sql::{Write, is_mysql};

/// Adds the second run to the steps of the first of the statements, if it is such an UPDATE and its rule has not seen to later rows.
pub(super) fn add(
    engine: Engine,
    statements: &[ScriptStatement],
    outline: &Outline,
    catalog: &Catalog,
    drafts: &mut Drafts,
) -> Option<()> {
    let (update, later) = statements.split_first().filter(|(update, _)| update.is_of_upgrade())?;
    let is_final = |draft: &Draft| draft.role == Some(Role::RowWrite) && draft.finish.is_none();
    let (table, column) = outline.writes.iter().find_map(|written| {
        let Write::Update { columns } = &written.write else { return None };
        let (table, known) = catalog.schema.tables.iter().find(|(table, _)| written.is_of(engine, table))?;
        let column = known
            .columns
            .iter()
            .find(|column| matches!(&columns[..], [only] if only.eq_ignore_ascii_case(&column.name)))?;
        let is_own = |name: &str| catalog.is_column_created_here(table, name);
        let is_new =
            (is_own(&column.name) || is_own(&column.name.to_ascii_lowercase())) && !catalog.is_created_here(table);
        (is_new && column.nullable && column.default.is_none()).then_some((table, &column.name))
    })?;
    let requires = |at: &usize| {
        (has_word(&later[*at].sql, bare(table)) && forbids_null(engine, &later[*at], column))
            || (engine == Engine::Sqlite && sqlite::rewrite::forbids_null(&later[*at..], catalog, table, column))
    };
    let required = &later[(0..later.len()).find(requires)?];
    let is_set_again = |statement: &ScriptStatement| {
        let mut writes =
            Outline::of(engine, statement).writes.into_iter().filter(|written| written.is_of(engine, table));
        writes.any(|written| matches!(written.write, Write::Update { columns } if columns.iter().any(|one| one.eq_ignore_ascii_case(column))))
    };
    let has_trigger = required.directives.iter().any(|directive| matches!(directive, Directive::Backfill { column: filled, .. } if filled.eq_ignore_ascii_case(column)));
    if has_trigger || !drafts.steps.iter().all(is_final) {
        return None;
    }

    let (shown, first) = (format!("{table}.{column}"), drafts.steps.last()?);
    // A window function would give a later row a number that another row has, and a second UPDATE would be missed.
    if tokens(engine, &update.sql).iter().any(|token| token.is_word("over")) || later.iter().any(is_set_again) {
        // On the other engines, the rule of the NOT NULL says so.
        drafts.hazards.extend(is_mysql(engine).then(|| hazard!(RequiredLater { column: shown })));
        return None;
    }
    let mut again = Draft::traceless(
        format!("backfill {shown} again"),
        Phase::Backfill,
        together(where_null(engine, &update.sql)?),
    )
    .role(Role::RowWrite)
    .scans(first.impact.rows_estimate)
    .can_follow_release()
    .finishes(Finish::Fill { table: table.clone(), columns: vec![column.clone()] })
    .why("Older releases have inserted rows without a value meanwhile.");
    again.add_targets(&first.step.targets);
    again.impact.locks.clone_from(&first.impact.locks);
    drafts.steps.extend([switch(Phase::SwitchWrites, format!("wait until all clients write {shown}")), again]);
    drafts.warn(hazard!(NullUntilRefilled { column: shown }));
    Some(())
}

/// True when a clause of an ALTER TABLE begins with the column, and says NOT NULL.
fn forbids_null(engine: Engine, statement: &ScriptStatement, column: &str) -> bool {
    let tokens = tokens(engine, &statement.sql);
    Reader::new(&tokens).after("alter table").into_iter().flat_map(Reader::items).any(|mut clause| {
        clause.take_until(&["alter", "modify", "change"]);
        clause.take(1);
        clause.word("column");
        clause.take_if(|token| token.names(column)).is_some()
            && clause.find(&["not null"]).is_some()
            && !clause.is_word("drop")
    })
}

/// The UPDATE for only those rows in which its column is NULL. `None` if it has an order, a limit or a result.
fn where_null(engine: Engine, sql: &str) -> Option<String> {
    let tokens = tokens(engine, sql);
    let mut reader = Reader::new(&tokens);
    let head = reader.take_until(&["where"]);
    let mut parts = head;
    parts.take_until(&["update"]);
    let target = parts.take_until(&["set"]);
    parts.word("set").then_some(())?;
    let column = parts.take(parts.rest.iter().position(|token| token.is_symbol("="))?).text();
    // PostgreSQL's SET takes no table, which a condition beside other tables needs.
    let table = target.rest.last().filter(|_| engine == Engine::Postgres).map(|name| format!("{}.", name.text));
    let own = reader.after("where").map(|condition| format!(" AND ({}\n)", condition.text()));
    let is_plain = Reader::new(&tokens).find(&["order by", "limit", "returning"]).is_none();
    is_plain.then(|| {
        format!("{}\nWHERE {}{column} IS NULL{}", head.text(), table.unwrap_or_default(), own.unwrap_or_default())
    })
}
