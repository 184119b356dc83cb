//! Keys on tables and columns that the running release does not know. They reject none of its writes to their own table. But ORMs
//! cascade in code, so that release leaves the new rows behind when it deletes their parent.

use crate::catalog::Catalog;
use crate::draft::{Drafted, Drafts, EVERYTHING, NewKey, Role};
use crate::name::{has_word, is_listed, is_same};
use crate::rules::outline::{KeyOutline, Outline, TableWrite, is_table};
use crate::script::ScriptStatement;
use crate::wording::{Hazard, constraint, hazard};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Constraint};
use lockstep_core::step::Action;
use lockstep_sql::Write;
use lockstep_sql::token::{Reader, Token, tokens};

/// Adds a note to each statement of an upgrade that creates a table with such a foreign key.
pub(super) fn warn(engine: Engine, drafted: &mut Drafted<'_>, before: &Catalog, after: &Catalog) {
    for (_, drafts) in drafted.iter_mut().filter(|(statement, _)| statement.is_of_upgrade()) {
        let Some(table) = drafts.steps.iter().find_map(|draft| draft.creates.clone()) else { continue };
        let is_in_use =
            |parent: &str| before.schema.tables.keys().any(|old| *old != table && is_table(engine, parent, old));
        let constraints = after.schema.tables.get(&table).into_iter().flat_map(|known| &known.constraints);
        drafts.hazards.extend(constraints.filter_map(|key| blocked_deletes(engine, &table, key, is_in_use)));
    }
}

/// Takes the hazard from each key whose columns are NULL in all rows that the running release writes, and from each unique key that has
/// a random UUID in them. `after` still knows which columns are new.
pub(super) fn excuse(engine: Engine, drafted: &mut Drafted<'_>, after: &Catalog) {
    for at in 0..drafted.len() {
        for NewKey { hazard, table, columns, checks } in std::mem::take(&mut drafted[at].1.new_keys) {
            let Some(known) = after.schema.tables.get(&table) else { continue };
            let new_column = |name: &String| {
                let is_new =
                    [name, &name.to_lowercase()].iter().any(|name| after.is_column_created_here(&table, name));
                known.columns.iter().find(|column| is_new && is_same(engine, &column.name, name))
            };
            let is_random = |column| gets_random_uuids(engine, drafted, &table, column);
            if matches!(hazard, Hazard::DuplicatesFail { .. })
                && columns.iter().filter_map(new_column).any(is_random)
            {
                replace(&mut drafted[at].1.hazards, &hazard, None);
                continue;
            }

            let stays_null = |name: &String| new_column(name).is_some_and(is_optional);
            let is_filled = || {
                drafted.iter().any(|(statement, drafts)| may_write(engine, statement, drafts, &table, &columns))
            };
            if !columns.iter().all(stays_null) || is_filled() {
                continue;
            }

            for draft in &mut drafted[at].1.steps {
                let own = &draft.step.preconditions;
                draft.only_checks_nulls |= !own.is_empty() && own.iter().all(|check| checks.contains(check));
            }
            let is_on_them = |(_, key): &(&String, &Constraint)| key.columns == columns;
            let notes = known.constraints.iter().filter(is_on_them);
            let notes = notes
                .filter_map(|key| blocked_deletes(engine, &table, key, |parent| !after.is_created_here(parent)));
            let notes = notes.filter(|_| matches!(hazard, Hazard::ViolationsFail { .. }));
            replace(&mut drafted[at].1.hazards, &hazard, notes);
        }
    }
}

/// Replaces only one: keys without names have equal hazards.
fn replace(hazards: &mut Vec<Hazard>, hazard: &Hazard, notes: impl IntoIterator<Item = Hazard>) {
    if let Some(position) = hazards.iter().position(|other| other == hazard) {
        hazards.splice(position..=position, notes);
    }
}

/// True when the default or a backfill directive gives a new column random UUIDs, and no UPDATE gives it anything else.
fn gets_random_uuids(engine: Engine, drafted: &Drafted<'_>, table: &str, column: &Column) -> bool {
    let mut values = Vec::from_iter(column.default.clone());
    let mut updates = Vec::new();
    for (statement, _) in
        drafted.iter().filter(|(_, drafts)| drafts.touches.iter().any(|touched| touched == table))
    {
        values.extend(statement.backfill_of(&column.name).map(str::to_owned));
        let sets_it = |one: &TableWrite| match &one.write {
            Write::Update { columns } => columns.iter().any(|name| name.eq_ignore_ascii_case(&column.name)),
            _ => false,
        };
        if Outline::of(engine, statement).writes.iter().any(sets_it) {
            updates.push(assigned_value(engine, &statement.sql, &column.name).unwrap_or_default());
        }
    }
    !values.is_empty() && values.iter().chain(&updates).all(|value| is_random_uuid(engine, value))
}

fn assigned_value(engine: Engine, update: &str, column: &str) -> Option<String> {
    let tokens = tokens(engine, update);
    let mut reader = Reader::new(&tokens);
    reader.skip_past("set");
    reader.take_until(&["from", "where"]).items().into_iter().find_map(|mut assignment| {
        assignment.take_if(|name| name.names(column))?;
        assignment.symbol("=").then(|| assignment.text())
    })
}

/// True for a call that makes a UUID, with any schema, parentheses and casts that keep all of it.
fn is_random_uuid(engine: Engine, expression: &str) -> bool {
    const FUNCTIONS: &str =
        "gen_random_uuid uuid_generate_v1 uuid_generate_v1mc uuid_generate_v4 uuidv4 uuidv7 uuid uuid_v4 uuid_v7";
    const WRAPPERS: &str = "pg_catalog public extensions text varchar character varying uuid_to_bin";
    let tokens = tokens(engine, expression);
    let is_call = |pair: &[Token]| is_listed(FUNCTIONS, &pair[0].value.to_lowercase()) && pair[1].is_symbol("(");
    let is_known = |token: &Token| {
        let word = token.value.to_lowercase();
        ["(", ")", ".", ":"].iter().any(|symbol| token.is_symbol(symbol))
            || is_listed(FUNCTIONS, &word)
            || is_listed(WRAPPERS, &word)
    };
    tokens.windows(2).any(is_call) && tokens.iter().all(is_known)
}

fn is_optional(column: &Column) -> bool {
    let has_default = column.default.as_ref().is_some_and(|default| !default.eq_ignore_ascii_case("null"));
    column.nullable && !has_default && column.generated.is_none()
}

/// True when a statement may give values to these columns of the table.
fn may_write(
    engine: Engine,
    statement: &ScriptStatement,
    drafts: &Drafts,
    table: &str,
    columns: &[String],
) -> bool {
    let is_named = columns.iter().any(|column| has_word(&statement.sql, column));
    let fills = drafts.steps.iter().any(|draft| {
        (matches!(draft.step.forward, Action::Backfill(_)) && is_named && !drafts.is_rebuild())
            || draft.step.job.is_some()
            || draft.role == Some(Role::Opaque)
    });
    let fires_trigger = drafts.hazards.iter().any(|hazard| matches!(hazard, Hazard::WriteFiresTrigger { .. }));
    let reaches_them =
        |one: &TableWrite| is_named || fires_trigger || one.write == Write::Insert { lists_columns: false };
    (fills && drafts.touches.iter().any(|touched| touched == table || touched == EVERYTHING))
        || Outline::of(engine, statement).writes.iter().any(|one| one.is_of(engine, table) && reaches_them(one))
}

fn blocked_deletes(
    engine: Engine,
    table: &str,
    (name, constraint): (&String, &Constraint),
    is_in_use: impl Fn(&str) -> bool,
) -> Option<Hazard> {
    let key = KeyOutline::of(engine, constraint).filter(|key| is_in_use(&key.parent) && !key.follows_deletes)?;
    Some(hazard!(NewKeyBlocksDeletes {
        name: constraint::label(engine, name, constraint),
        table,
        parent: key.parent
    }))
}
