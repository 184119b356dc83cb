//! How a table is given another definition in SQLite: CREATE TABLE new, INSERT INTO new SELECT FROM old, DROP TABLE old,
//! ALTER TABLE new RENAME TO old; or the old one is renamed first. Tools write it so, and SQLite's manual does.

use crate::draft::Drafts;
use crate::name::quote;
use crate::rules::reader::{Lexeme, find_word, items};
use crate::rules::rule::Planned;
use crate::rules::sqlite::dialect::{Found, Rule, cost, drafts, table};
use crate::rules::sqlite::table::copy::Value;
use crate::rules::sqlite::table::create_table;
use crate::rules::sqlite::table::definition::read_table;
use crate::rules::sqlite::table::redefine::{Redefinition, copy_name};
use crate::rules::sqlite::text::{Reader, Token, names_of, renamed, render, tokens};
use crate::script::{Directive, Statement};
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::schema::{Index, Table};
use std::collections::BTreeMap;

/// A sequence that was recognised.
struct Sequence {
    /// The table that gets another definition.
    name: String,
    /// Its name in the sequence while it is not in place.
    interim: String,
    body: Vec<Token>,
    options: Vec<Token>,
    columns: Option<Vec<String>>,
    selected: Vec<Token>,
    /// CREATE INDEX and CREATE TRIGGER right after it.
    belongings: Vec<Belonging>,
    /// Indexes of the old table that are dropped right before it is.
    dropped: Vec<String>,
    /// Statements in between that put rows elsewhere.
    aside: Vec<Statement>,
    /// Statements that belong to it.
    length: usize,
}

struct Belonging {
    is_trigger: bool,
    unique: bool,
    name: String,
    sql: String,
}

/// The steps of the sequence that begins here, and how many statements it has. `None`: none begins here.
pub(crate) fn plan(rule: &mut Rule<'_>, statements: &[Statement]) -> Option<(usize, Planned)> {
    let sequence = recognise(statements)?;
    let found = table(rule, &sequence.name).ok()?;
    if found.is_new {
        return None;
    }
    Some((sequence.length, all_planned(rule, &sequence, found)))
}

/// Rows that are put elsewhere do not mind whether the copy is there: they go first.
fn all_planned(rule: &mut Rule<'_>, sequence: &Sequence, found: Found) -> Planned {
    let mut all = Drafts::default();
    for statement in &sequence.aside {
        all.append(rule.plan_another(statement)?);
    }
    all.append(planned(rule, sequence, found)?);
    Ok(all)
}

fn recognise(statements: &[Statement]) -> Option<Sequence> {
    let mut rest = Rest { statements, at: 0 };
    let first = rest.next()?;
    let (name, interim, create, insert);
    let (mut indexes, mut aside) = (Vec::new(), Vec::new());
    if let Some((old, set_aside)) = rename(&first) {
        create = rest.next()?;
        insert = rest.next()?;
        dropped(&rest.next()?)?.eq_ignore_ascii_case(&set_aside).then_some(())?;
        (name, interim) = (old, set_aside);
    } else {
        create = first;
        insert = rest.next()?;
        inserted(&insert)?;
        let old = loop {
            let tokens = rest.next()?;
            if let Some(old) = dropped(&tokens) {
                break old;
            }
            if let Some(index) = dropped_index(&tokens) {
                indexes.push(index);
            } else {
                // Whatever else stands here makes it no sequence; looking further would read the file once a statement.
                tokens.first()?.is_word("insert").then_some(())?;
                aside.push((tokens, statements[rest.at - 1].clone()));
            }
        };
        let (new, to) = rename(&rest.next()?)?;
        to.eq_ignore_ascii_case(&old).then_some(())?;
        (name, interim) = (old, new);
    }
    let (made, body, options) = created(&create)?;
    let (into, columns, selected, from) = inserted(&insert)?;
    let is_made =
        made.eq_ignore_ascii_case(&into) && [&name, &interim].into_iter().any(|n| n.eq_ignore_ascii_case(&made));
    let is_from =
        [&name, &interim].into_iter().any(|n| n.eq_ignore_ascii_case(&from)) && !from.eq_ignore_ascii_case(&made);
    let is_elsewhere = |tokens: &[Token]| inserts_elsewhere(tokens, &[&name, &interim]);
    (is_made && is_from && aside.iter().all(|(tokens, _)| is_elsewhere(tokens))).then_some(())?;
    let aside = aside.into_iter().map(|(_, statement)| statement).collect();
    let mut length = rest.at;
    let mut belongings = Vec::new();
    while let Some(belonging) = rest.next().and_then(|tokens| belonging(&tokens, &name, &statements[rest.at - 1]))
    {
        belongings.push(belonging);
        length = rest.at;
    }
    Some(Sequence { name, interim, body, options, columns, selected, belongings, dropped: indexes, aside, length })
}

/// Statements one after the other; pragmas in between say nothing to the executor.
struct Rest<'a> {
    statements: &'a [Statement],
    at: usize,
}

impl Rest<'_> {
    fn next(&mut self) -> Option<Vec<Token>> {
        loop {
            let statement = self.statements.get(self.at)?;
            let tokens = tokens(&statement.sql);
            if statement.says(&Directive::Opaque) {
                return None;
            }
            let is_pragma = tokens.first().is_some_and(|first| first.is_word("pragma"));
            if is_pragma && self.at == 0 {
                return None;
            }
            self.at += 1;
            if !is_pragma {
                return Some(tokens);
            }
        }
    }
}

fn rename(tokens: &[Token]) -> Option<(String, String)> {
    let mut reader = Reader::new(tokens);
    reader.words(&["alter", "table"]).then_some(())?;
    let from = reader.object()?;
    reader.words(&["rename", "to"]).then_some(())?;
    Some((from, reader.name()?)).filter(|_| reader.is_empty())
}

fn dropped(tokens: &[Token]) -> Option<String> {
    let mut reader = Reader::new(tokens);
    reader.words(&["drop", "table"]).then_some(())?;
    let _ = reader.words(&["if", "exists"]);
    reader.object()
}

fn dropped_index(tokens: &[Token]) -> Option<String> {
    let mut reader = Reader::new(tokens);
    reader.words(&["drop", "index"]).then_some(())?;
    let _ = reader.words(&["if", "exists"]);
    reader.object().filter(|_| reader.is_empty())
}

/// True for an INSERT into a table other than these.
fn inserts_elsewhere(tokens: &[Token], tables: &[&str]) -> bool {
    let mut reader = Reader::new(tokens);
    let into = reader.words(&["insert", "into"]).then(|| reader.object()).flatten();
    into.is_some_and(|into| tables.iter().all(|table| !table.eq_ignore_ascii_case(&into)))
}

fn created(tokens: &[Token]) -> Option<(String, Vec<Token>, Vec<Token>)> {
    let mut reader = Reader::new(tokens);
    reader.words(&["create", "table"]).then_some(())?;
    let _ = reader.words(&["if", "not", "exists"]);
    let name = reader.object()?;
    let body = reader.bracketed()?.to_vec();
    Some((name, body, reader.rest.to_vec()))
}

type Inserted = (String, Option<Vec<String>>, Vec<Token>, String);

fn inserted(tokens: &[Token]) -> Option<Inserted> {
    let mut reader = Reader::new(tokens);
    reader.words(&["insert", "into"]).then_some(())?;
    let into = reader.object()?;
    let columns = reader.bracketed().map(names_of);
    reader.word("select").then_some(())?;
    let end = find_word(reader.rest, &["from"])?;
    let selected = reader.rest[..end].to_vec();
    let mut reader = Reader::new(&reader.rest[end + 1..]);
    let from = reader.object()?;
    // Rows that are left out, or come from elsewhere, are no copy.
    reader.is_empty().then_some((into, columns, selected, from))
}

fn belonging(tokens: &[Token], table: &str, statement: &Statement) -> Option<Belonging> {
    let mut reader = Reader::new(tokens);
    reader.word("create").then_some(())?;
    let unique = reader.word("unique");
    let is_trigger = reader.word("trigger");
    (is_trigger || reader.word("index")).then_some(())?;
    let if_not_exists = reader.words(&["if", "not", "exists"]);
    let name = reader.object()?;
    let on = find_word(reader.rest, &["on"])?;
    let owner = Reader::new(&reader.rest[on + 1..]).object()?;
    let sql = create_table::surely(&statement.sql, if_not_exists);
    owner.eq_ignore_ascii_case(table).then_some(Belonging { is_trigger, unique, name, sql })
}

fn planned(rule: &mut Rule<'_>, sequence: &Sequence, found: Found) -> Planned {
    found.must_be_known("its rows are copied by its key")?;
    let is_there = |name: &&String| found.table.indexes.keys().any(|known| known.eq_ignore_ascii_case(name));
    if let Some(missing) = sequence.dropped.iter().find(|name| !is_there(name)) {
        return Err(refusal!(NoIndexOnOldTable(missing, found)));
    }
    // What points at the copy means the table.
    let body = renamed(&sequence.body, &sequence.interim, &found.name);
    let mut becomes = read_table(&body, &sequence.options).ok_or_else(|| refusal!(UnreadableTable(found)))?;
    for belonging in &sequence.belongings {
        if belonging.is_trigger {
            becomes.triggers.insert(belonging.name.clone(), belonging.sql.clone());
        } else {
            let index = Index { unique: belonging.unique, valid: true, definition: belonging.sql.clone() };
            becomes.indexes.insert(belonging.name.clone(), index);
        }
    }
    let values = values(sequence, &found.table, &becomes)?;
    let purpose = format!("give {found} its new definition");
    let options = render(&sequence.options);
    let create = format!("CREATE TABLE {} ({}) {options}", quote(&copy_name(&found.name)), render(&body))
        .trim_end()
        .to_owned();
    let redefinition = Redefinition { found: &found, becomes, values, purpose };
    let steps = redefinition.steps(create)?;
    let touches = vec![found.name.clone(), sequence.interim.clone()];
    let as_written = cost(&found, true, true);
    rule.catalog.schema.tables.insert(found.name.clone(), redefinition.becomes);
    let mut hazards = vec![hazard!(TakenTogether(sequence.length))];
    let becomes = &rule.catalog.schema.tables[&found.name];
    let triggers = found.table.triggers.keys().filter(|name| !has(&becomes.triggers, name));
    let indexes = found.table.indexes.keys().filter(|name| !has(&becomes.indexes, name));
    let lost = triggers.map(|name| format!("trigger {name}")).chain(indexes.map(|name| format!("index {name}")));
    hazards.extend(lost.map(|what| hazard!(GoesWithOldTable(what))));
    Ok(drafts(steps, touches).instead_of(as_written).with_hazards(hazards))
}

fn has<Value>(kept: &BTreeMap<String, Value>, name: &str) -> bool {
    kept.keys().any(|other| other.eq_ignore_ascii_case(name))
}

/// Which column gets what.
fn values(sequence: &Sequence, old: &Table, new: &Table) -> Result<Vec<Value>, Refused> {
    let names = |table: &Table| -> Vec<String> {
        let written = table.columns.iter().filter(|column| column.generated.is_none());
        written.map(|column| column.name.clone()).collect()
    };
    let columns = sequence.columns.clone().unwrap_or_else(|| names(new));
    let is_all = matches!(sequence.selected.as_slice(), [star] if star.is_symbol("*"));
    let expressions: Vec<String> = if is_all {
        names(old).iter().map(|name| quote(name)).collect()
    } else {
        items(&sequence.selected).into_iter().map(expression).collect()
    };
    if columns.len() != expressions.len() {
        return Err(refusal!(ValueCount(sequence.name, expressions.len(), columns.len())));
    }
    let value = |(column, expression): (String, String)| {
        let name = expression.trim_matches(['"', '`', '[', ']']);
        let Some(from) = old.columns.iter().find(|known| known.name.eq_ignore_ascii_case(name)) else {
            return Ok(Value { column, expression });
        };
        let to = new.columns.iter().find(|known| known.name.eq_ignore_ascii_case(&column));
        if to.is_some_and(|to| is_number(&to.data_type) && !is_number(&from.data_type)) {
            return Err(refusal!(NumericAffinity(column, expression)));
        }
        Ok(Value { column, expression: quote(&from.name) })
    };
    columns.into_iter().zip(expressions).map(value).collect()
}

/// True for a column that turns text into numbers where it can: by its type's name, as SQLite's manual says under "type affinity".
fn is_number(data_type: &str) -> bool {
    let name = data_type.to_lowercase();
    let has = |words: &[&str]| words.iter().any(|word| name.contains(word));
    has(&["int"]) || !(name.is_empty() || has(&["char", "clob", "text", "blob"]))
}

/// Without the name that SELECT gives it, and without the name of the one table before a column.
fn expression(item: &[Token]) -> String {
    let item = &item[..find_word(item, &["as"]).unwrap_or(item.len())];
    match item {
        [_, dot, column] if dot.is_symbol(".") => render(std::slice::from_ref(column)).trim().to_owned(),
        _ => render(item).trim().to_owned(),
    }
}
