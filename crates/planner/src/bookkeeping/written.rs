//! Tools whose migrations are code. Their writes to their own table stand in the SQL that they print or log.

use super::history_table::HistoryTable;
use super::{Entry, Heads};
use crate::name::joined;
use crate::rules::outline::Outline;
use crate::script::{Directive, ScriptStatement};
use lockstep_core::Engine;
use lockstep_core::step::HistoryKind;
use lockstep_sql::Kind;
use lockstep_sql::token::{Reader, tokens};

impl HistoryTable {
    /// `None` unless the statement writes this table as the tool does.
    pub(super) fn read(&self, engine: Engine, statement: &ScriptStatement) -> Option<Entry> {
        let [write] = &Outline::of(engine, statement).writes[..] else { return None };
        if !self.is_named(&write.table) {
            return None;
        }
        match Vec::from_iter(statement.directives.iter().filter(|one| one.history().is_none()))[..] {
            [] => {}
            [Directive::Revert { statement: revert }] if !self.is_known_by_name && !self.has_only_heads => {
                return moved_head(engine, statement, &write.table, revert);
            }
            _ => return None,
        }
        let spelled = |column: &String| match self.is_known_by_name {
            true => column.clone(),
            false => lockstep_sql::quote(engine, column),
        };
        let columns = Vec::from_iter(self.key.iter().map(spelled));
        let (tokens, table, key) = (tokens(engine, &statement.sql), &write.table, columns.first()?);
        let mut rest = Reader::new(&tokens).take_until(&["returning"]);
        let forward = rest.text();

        let verb = rest.one_of(&["insert into", "update", "delete from"])?;
        last_name(&mut rest)?;
        let (revert, added, removed) = match verb {
            "insert into" => {
                let rows = self.inserted_rows(&mut rest)?;
                (format!("DELETE FROM {table} WHERE {}", condition(&columns, &rows)?), rows, Vec::new())
            }
            _ if !self.has_only_heads => return None,
            "update" => {
                let (new, old) =
                    (value_after("set", &self.key[0], &mut rest)?, value_after("where", &self.key[0], &mut rest)?);
                (format!("UPDATE {table} SET {key} = {old} WHERE {key} = {new}"), vec![vec![new]], vec![vec![old]])
            }
            _ => {
                let old = value_after("where", &self.key[0], &mut rest)?;
                (format!("INSERT INTO {table} ({key}) VALUES ({old})"), Vec::new(), vec![vec![old]])
            }
        };
        let heads = || Heads {
            table: table.clone(),
            column: key.clone(),
            removed: removed.concat(),
            added: added.concat(),
        };
        rest.is_empty().then(|| Entry {
            table: table.clone(),
            forward,
            revert,
            adds: condition(&columns, &added),
            removes: condition(&columns, &removed),
            leaves: None,
            heads: self.has_only_heads.then(heads),
            line: statement.line.clone(),
            is_written: true,
            declared: (!self.is_known_by_name).then(|| self.kind()),
        })
    }

    /// Takes `(columns) VALUES rows`, and returns the key of each row.
    fn inserted_rows(&self, rest: &mut Reader<'_>) -> Option<Vec<Vec<String>>> {
        let (columns, mut rows) = (rest.group()?.items(), Vec::new());
        while rest.word("values") || rest.symbol(",") {
            let values = rest.group()?.items();
            let literal = |key: &String| {
                let at = columns.iter().position(|column| matches!(column.rest, [name] if name.names(key)))?;
                key_value(*values.get(at)?)
            };
            rows.push(self.key.iter().map(literal).collect::<Option<Vec<_>>>()?);
        }
        Some(rows)
    }
}

/// An UPDATE of the row that names the newest migration. That row must be as the condition expects it.
fn moved_head(engine: Engine, statement: &ScriptStatement, table: &str, revert: &str) -> Option<Entry> {
    let (forward_tokens, revert_tokens) = (tokens(engine, &statement.sql), tokens(engine, revert));
    let [before, after] = [&forward_tokens, &revert_tokens].map(|tokens| {
        let mut rest = Reader::new(tokens).after("update")?;
        rest.take_until(&["where"]);
        Some(rest.after("where")?.text())
    });
    Some(Entry {
        table: table.to_owned(),
        forward: statement.sql.clone(),
        revert: revert.to_owned(),
        adds: None,
        removes: Some(before?),
        leaves: Some(after?),
        heads: None,
        line: statement.line.clone(),
        is_written: true,
        declared: Some(HistoryKind::List),
    })
}

/// A condition for the rows with these keys, if there are any.
fn condition(key: &[String], rows: &[Vec<String>]) -> Option<String> {
    let equals = |row| joined(std::iter::zip(key, row), " AND ", |(column, value)| format!("{column} = {value}"));
    (!rows.is_empty()).then(|| joined(rows, " OR ", equals))
}

/// A string or a number, as written.
pub(super) fn key_value(value: Reader<'_>) -> Option<String> {
    let [token] = value.rest else { return None };
    matches!(token.kind, Kind::Text | Kind::Number).then(|| token.text.clone())
}

/// Takes a name with its qualifiers.
pub(crate) fn last_name(rest: &mut Reader<'_>) -> Option<String> {
    let mut name = rest.name()?;
    while rest.symbol(".") {
        name = rest.name()?;
    }
    Some(name)
}

/// Takes `KEYWORD column = 'value'`, and returns the value with its quotes.
pub(super) fn value_after(keyword: &str, column: &str, rest: &mut Reader<'_>) -> Option<String> {
    (rest.word(keyword) && last_name(rest)? == column && rest.symbol("=")).then(|| rest.literal())?
}
