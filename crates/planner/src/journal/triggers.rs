//! What the application's triggers do when a statement writes a table, and when a rollback restores it.

use super::statement::{Because, DataStatement};
use crate::catalog::Catalog;
use crate::catalog::column::Attributes;
use crate::catalog::trigger::{Event, State};
use crate::name;
use crate::rules::usage::{self, is_keyword};
use crate::rules::{batchable, calls, triggers};
use lockstep_core::Engine;
use lockstep_core::schema::Table;
use lockstep_sql::quote;
use lockstep_sql::token::{Reader, Token};
use std::collections::BTreeSet;

/// The triggers of one table, as far as they allow a journal.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Triggers {
    /// The columns that the statement changes in its rows without naming them, in lower case.
    pub(super) columns: BTreeSet<String>,
    /// The statements before and after a restore that keep PostgreSQL's triggers from firing.
    pub(super) around: [Vec<String>; 2],
    /// True when SQLite must restore with all triggers off.
    pub(super) must_be_off: bool,
}

impl Triggers {
    /// `assigned` has the columns of an UPDATE. `before` is the catalog before the upgrade, whose triggers may only be dropped later.
    pub(super) fn of(
        data: &DataStatement<'_>,
        before: &Catalog,
        table: &str,
        (event, assigned): (Event, &[String]),
    ) -> Result<Self, Because> {
        if let Some((_, rule, _)) =
            data.objects.iter().find(|(kind, name, _)| kind == "rule" && name.ends_with(table))
        {
            return Err(format!("rule {rule} may write elsewhere"));
        }
        let reverse = match event {
            Event::Insert => Event::Delete,
            Event::Update => Event::Update,
            Event::Delete => Event::Insert,
        };
        // An earlier statement may have dropped the key by which a cascade reaches the table.
        let (engine, known) = (data.engine, data.tables.get(table).or_else(|| before.schema.tables.get(table)));
        let known = known.ok_or_else(|| format!("{table} is not known"))?;
        let mut found = Self::default();
        let follows_updates = known.columns.iter().filter(|column| Attributes::of(column).on_update.is_some());
        found.columns.extend(follows_updates.map(|column| column.name.to_lowercase()));

        let partitions = data.tables.iter().filter(|(_, one)| one.parents().any(|parent| parent == table));
        for (owner, definitions) in partitions.map(|(name, one)| (name.as_str(), one)).chain([(table, known)]) {
            let earlier = before.schema.tables.get(owner).into_iter().flat_map(|old| &old.triggers);
            let dropped = Vec::from_iter(earlier.filter(|(name, _)| !definitions.triggers.contains_key(*name)));
            for (trigger, definition) in definitions.triggers.iter().chain(dropped.iter().copied()) {
                let is_dropped = !definitions.triggers.contains_key(trigger);
                let is_any = |_: &str| true;
                let (fires, fires_back) = (
                    triggers::fires(definition, event, assigned),
                    crate::catalog::trigger::fires(definition, reverse, is_any),
                );
                if name::is_helper(trigger) || !(fires || fires_back) {
                    continue;
                }
                let shown = format!("trigger {trigger} of {owner}");
                if fires {
                    let columns = own_columns(data, before, (owner, definitions), definition, event);
                    found.columns.extend(columns.ok_or_else(|| format!("{shown} may write other rows"))?);
                }
                match engine {
                    _ if !fires_back => {}
                    // It may or may not be there yet.
                    Engine::Postgres if is_dropped => {}
                    Engine::Postgres => {
                        let alter = |state: State| {
                            format!("ALTER TABLE {owner} {} TRIGGER {}", state.keywords(), quote(engine, trigger))
                        };
                        found.around[0].push(alter(State::Disabled));
                        found.around[1].push(alter(State::split(definition).1));
                    }
                    Engine::Sqlite => found.must_be_off = true,
                    Engine::Mariadb | Engine::Mysql => return Err(format!("{shown} would fire in the rollback")),
                }
            }
        }
        // No table can be altered while a check of its rows is pending.
        if !found.around[1].is_empty() {
            found.around[1].insert(0, "SET CONSTRAINTS ALL IMMEDIATE".to_owned());
        }
        Ok(found)
    }

    pub(super) fn add(&mut self, other: Self) {
        for (own, more) in self.around.iter_mut().zip(other.around) {
            own.extend(more);
        }
        self.must_be_off |= other.must_be_off;
    }
}

/// The columns that a trigger sets in the row for which it fires. `None`: it may write other rows.
fn own_columns(
    data: &DataStatement<'_>,
    before: &Catalog,
    (name, table): (&str, &Table),
    definition: &str,
    event: Event,
) -> Option<BTreeSet<String>> {
    let engine = data.engine;
    let mut body = usage::code(engine, definition);
    body.drain(..body.iter().position(|token| is_keyword(token, "begin execute row")).unwrap_or_default());
    if engine == Engine::Postgres {
        let function = body.iter().position(|token| is_keyword(token, "function procedure"))?;
        let called =
            body[function..].iter().take_while(|token| !token.is_symbol("(")).last()?.value.to_lowercase();
        let known = data.objects.iter().filter(|(kind, ..)| kind == "function").map(|(_, name, sql)| (name, sql));
        let (_, sql) =
            known.chain(before.objects("function")).find(|(name, _)| usage::own_name(engine, name) == called)?;
        // An extension's function has no body to read.
        body = usage::code(engine, lockstep_sql::token::tokens(engine, sql).iter().find_map(Token::dollar_body)?);
        body.iter().find(|token| token.is_word("begin"))?;
    }
    let words = Vec::from_iter(body.iter().map(|token| token.value.to_lowercase()));
    if calls::writer(engine, before, words).is_some() {
        return None;
    }

    let mut columns = BTreeSet::new();
    for (at, token) in body.iter().enumerate() {
        let mut rest = Reader::new(&body[at + 1..]);
        if !is_keyword(token, "call delete execute insert merge perform replace truncate update")
            || rest.is_symbol("(")
        {
            continue;
        }
        // SQLite's triggers cannot set NEW, so they update the row.
        let is_own = engine == Engine::Sqlite && token.is_word("update") && event != Event::Delete;
        rest.name().filter(|written| is_own && name::is_same(engine, written, name) && rest.word("set"))?;
        let assigned = rest.take_until(&["where"]).assigned_names();
        let ends = rest.rest.iter().position(|token| token.is_symbol(";"))?;
        let key = crate::rules::batch_key(engine, table)?;
        let is_key = |column: &Token| column.is_word("rowid") || matches!(&key[..], [only] if column.names(only));
        let [_, column, equals, row, _, same] = &rest.rest[..ends] else { return None };
        (is_key(column) && equals.is_symbol("=") && is_keyword(row, "new old") && is_key(same)).then_some(())?;
        columns.extend(assigned.iter().map(|column| column.to_lowercase()));
    }
    let set = table
        .columns
        .iter()
        .filter(|column| engine != Engine::Sqlite && batchable::sets_in_new_row(&body, &column.name));
    columns.extend(set.filter(|column| column.generated.is_none()).map(|column| column.name.to_lowercase()));
    Some(columns)
}
