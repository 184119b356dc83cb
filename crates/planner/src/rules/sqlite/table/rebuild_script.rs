//! How a table is given another definition in SQLite: CREATE TABLE new, INSERT INTO new SELECT FROM old, DROP TABLE old,
//! ALTER TABLE new RENAME TO old; or the old one is renamed first. Tools write it so, and SQLite's manual does.

use crate::rules::reader::{Lexeme, items};
use crate::rules::sqlite::dialect::{column_of, named, table};
use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::table::copy::Value;
use crate::rules::sqlite::table::create_table;
use crate::rules::sqlite::table::definition::read_table;
use crate::rules::sqlite::table::redefine::{Affinity, Redefinition, copy_name};
use crate::rules::sqlite::text::{Reader, Token, names_of};

/// A sequence that was recognised.
struct Sequence {
    /// The table that gets another definition.
    name: String,
    /// Its name in the sequence while it is not in place.
    interim: String,
    body: Vec<Token>,
    options: Vec<Token>,
    insert: Insert,
    /// Only the indexes and triggers that are created right after it.
    belongings: Table,
    /// Indexes of the old table that are dropped right before it is.
    dropped: Vec<String>,
    /// Statements in between that put rows elsewhere.
    aside: Vec<Statement>,
    /// Statements that belong to it.
    length: usize,
}

/// `INSERT INTO into (columns) SELECT selected FROM from`
struct Insert {
    into: String,
    columns: Option<Vec<String>>,
    selected: Vec<Token>,
    from: String,
}

/// The steps of the sequence that begins here, and how many statements it has. `None`: none begins here.
pub(crate) fn plan(rule: &mut Rule<'_>, statements: &[Statement]) -> Option<(usize, Planned)> {
    let sequence = recognise(statements)?;
    let found = table(rule, &sequence.name).ok().filter(|found| !found.is_new)?;
    Some((sequence.length, planned(rule, &sequence, found)))
}

fn recognise(statements: &[Statement]) -> Option<Sequence> {
    let mut rest = Rest { statements, at: 0 };
    let first = rest.next()?;
    let (name, interim, create, insert);
    let (mut indexes, mut aside, mut filled) = (Vec::new(), Vec::new(), Vec::new());
    if let Some((old, set_aside)) = rename(&first) {
        create = rest.next()?;
        insert = inserted(&rest.next()?)?;
        dropped(&rest.next()?, "table")?.eq_ignore_ascii_case(&set_aside).then_some(())?;
        (name, interim) = (old, set_aside);
    } else {
        create = first;
        insert = inserted(&rest.next()?)?;
        let old = loop {
            let tokens = rest.next()?;
            if let Some(old) = dropped(&tokens, "table") {
                break old;
            } else if let Some(index) = dropped(&tokens, "index") {
                indexes.push(index);
            } else {
                // Anything but an INSERT makes it no sequence; looking further would read the file once a statement.
                filled.push(Reader::after(&tokens, &["insert", "into"])?.object()?);
                aside.push(statements[rest.at - 1].clone());
            }
        };
        let (new, to) = rename(&rest.next()?)?;
        to.eq_ignore_ascii_case(&old).then_some(())?;
        (name, interim) = (old, new);
    }
    let (made, body, options) = created(&create)?;
    let is_own = |table: &String| table.eq_ignore_ascii_case(&name) || table.eq_ignore_ascii_case(&interim);
    let is_made = is_own(&made) && made.eq_ignore_ascii_case(&insert.into);
    let is_from = is_own(&insert.from) && !made.eq_ignore_ascii_case(&insert.from);
    (is_made && is_from && !filled.iter().any(is_own)).then_some(())?;
    let (mut length, mut belongings) = (rest.at, Table::default());
    while let Some(tokens) = rest.next()
        && add_belonging(&mut belongings, &name, &tokens, &statements[rest.at - 1]).is_some()
    {
        length = rest.at;
    }
    Some(Sequence { name, interim, body, options, insert, belongings, dropped: indexes, aside, length })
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
    let mut reader = Reader::after(tokens, &["alter", "table"])?;
    let from = reader.object()?;
    reader.words(&["rename", "to"]).then_some(())?;
    Some((from, reader.name()?)).filter(|_| reader.is_empty())
}

/// The name in DROP TABLE or DROP INDEX.
fn dropped(tokens: &[Token], kind: &str) -> Option<String> {
    let mut reader = Reader::after(tokens, &["drop", kind])?;
    reader.words(&["if", "exists"]);
    reader.object().filter(|_| kind == "table" || reader.is_empty())
}

fn created(tokens: &[Token]) -> Option<(String, Vec<Token>, Vec<Token>)> {
    let mut reader = Reader::after(tokens, &["create", "table"])?;
    let _ = reader.words(&["if", "not", "exists"]);
    let name = reader.object()?;
    let body = reader.bracketed()?.to_vec();
    Some((name, body, reader.rest.to_vec()))
}

fn inserted(tokens: &[Token]) -> Option<Insert> {
    let mut reader = Reader::after(tokens, &["insert", "into"])?;
    let into = reader.object()?;
    let columns = reader.bracketed().map(names_of);
    reader.word("select").then_some(())?;
    let selected = reader.take_until(&["from"]).rest.to_vec();
    reader.word("from").then_some(())?;
    let from = reader.object()?;
    // Rows that are left out, or come from elsewhere, are no copy.
    reader.is_empty().then_some(Insert { into, columns, selected, from })
}

/// Notes a CREATE INDEX or CREATE TRIGGER on `table`; `None` for any other statement.
fn add_belonging(belongings: &mut Table, table: &str, tokens: &[Token], statement: &Statement) -> Option<()> {
    let mut reader = Reader::after(tokens, &["create"])?;
    let (unique, kind) = (reader.word("unique"), reader.one_of(&["trigger", "index"])?);
    let definition = create_table::surely(&statement.sql, reader.words(&["if", "not", "exists"]));
    let name = reader.object()?;
    reader.on_table()?.eq_ignore_ascii_case(table).then_some(())?;
    if kind == "trigger" {
        belongings.triggers.insert(name, definition);
    } else {
        belongings.indexes.insert(name, Index { unique, valid: true, definition });
    }
    Some(())
}

fn planned(rule: &mut Rule<'_>, sequence: &Sequence, found: Found) -> Planned {
    // Rows that are put elsewhere do not mind whether the copy is there: they go first.
    let aside = sequence.aside.iter().map(|statement| rule.plan_another(statement));
    let mut all: Drafts = aside.collect::<Result<_, _>>()?;
    found.must_be_known("its rows are copied by its key")?;
    if let Some(missing) = sequence.dropped.iter().find(|name| named(&found.table.indexes, name).is_none()) {
        return Err(refusal!(NoIndexOnOldTable(missing, found)));
    }
    // What points at the copy means the table. A column may have the same name.
    let mut body = sequence.body.clone();
    for (at, pair) in sequence.body.windows(2).enumerate() {
        if pair[0].is_word("references") && pair[1].names(&sequence.interim) {
            body[at + 1] = Token::Quoted(found.name.clone());
        } else if pair[0].names(&sequence.interim) && pair[1].is_symbol(".") {
            body[at] = Token::Quoted(found.name.clone());
        }
    }
    let read = read_table(&body, &sequence.options).ok_or_else(|| refusal!(UnreadableTable(found)))?;
    let Table { indexes, triggers, .. } = sequence.belongings.clone();
    let becomes = Table { indexes, triggers, ..read };
    let values = values(sequence, &found.table, &becomes)?;
    let (copy, options) = (quote(&copy_name(&found.name)), render(&sequence.options));
    let create = format!("CREATE TABLE {copy} ({}) {options}", render(&body)).trim_end().to_owned();
    let purpose = format!("give {found} its new definition");
    let steps = Redefinition { found: &found, becomes: &becomes, values, purpose }.steps(create)?;
    let triggers = found.table.triggers.keys().filter(|name| named(&becomes.triggers, name).is_none());
    let indexes = found.table.indexes.keys().filter(|name| named(&becomes.indexes, name).is_none());
    let lost = triggers.map(|name| format!("trigger {name}")).chain(indexes.map(|name| format!("index {name}")));
    let drafts = on(&found, steps).touching([&sequence.interim]).instead_of(cost(&found, true, true));
    let drafts = drafts.with_hazard(hazard!(TakenTogether(sequence.length)));
    all.append(drafts.with_hazards(lost.map(|what| hazard!(GoesWithOldTable(what)))));
    *rule.table_mut(&found) = becomes;
    Ok(all)
}

/// Which column gets what.
fn values(sequence: &Sequence, old: &Table, new: &Table) -> Result<Vec<Value>, Refused> {
    let names = |table: &Table| -> Vec<String> {
        let written = table.columns.iter().filter(|column| column.generated.is_none());
        written.map(|column| column.name.clone()).collect()
    };
    let columns = sequence.insert.columns.clone().unwrap_or_else(|| names(new));
    let expressions: Vec<String> = match &sequence.insert.selected[..] {
        [star] if star.is_symbol("*") => names(old).iter().map(|name| quote(name)).collect(),
        selected => items(selected).into_iter().map(expression).collect(),
    };
    if columns.len() != expressions.len() {
        return Err(refusal!(ValueCount(sequence.name, expressions.len(), columns.len())));
    }
    let value = |(column, expression): (String, String)| {
        let name = expression.trim_matches(['"', '`', '[', ']']);
        let Some(from) = column_of(old, name) else {
            return Ok(Value { column, expression });
        };
        if column_of(new, &column)
            .is_some_and(|to| Affinity::of(to).is_number() && !Affinity::of(from).is_number())
        {
            return Err(refusal!(NumericAffinity(column, expression)));
        }
        Ok(Value { column, expression: quote(&from.name) })
    };
    columns.into_iter().zip(expressions).map(value).collect()
}

/// Without the name that SELECT gives it, and without the name of the one table before a column.
fn expression(item: &[Token]) -> String {
    match Reader::new(item).take_until(&["as"]).rest {
        item @ [_, dot, _] if dot.is_symbol(".") => render(&item[2..]),
        item => render(item),
    }
}
