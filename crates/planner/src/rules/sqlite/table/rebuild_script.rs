//! How a table is given another definition in SQLite: CREATE TABLE new, INSERT INTO new SELECT FROM old, DROP TABLE old,
//! ALTER TABLE new RENAME TO old; or the old one is renamed first. Tools write it so, and SQLite's manual does.

use crate::rules::sqlite::prelude::*;
use crate::rules::sqlite::table::copy::{Value, plain_values};
use crate::rules::sqlite::table::definition::{Affinity, column_of};
use crate::rules::sqlite::table::redefine::{Redefinition, copy_name};

/// A sequence that was recognised.
struct Sequence {
    /// The table that gets another definition.
    name: String,
    /// Its name in the sequence while it is not in place.
    interim: String,
    /// What follows the name in CREATE TABLE.
    definition: String,
    /// Those of the INSERT, if it lists them.
    columns: Option<Vec<String>>,
    /// What it selects for each of them.
    expressions: Vec<String>,
    /// Between that and DROP TABLE, with their positions: drops of the old table's indexes, and INSERTs that put rows elsewhere.
    between: Vec<(usize, Head)>,
    /// The indexes and triggers that are created right after it, in their order: triggers fire by it.
    belongings: Vec<Head>,
    /// Statements that belong to it.
    length: usize,
}

/// The steps of the sequence that begins here, and how many statements it has. `None`: none begins here.
pub(crate) fn plan(rule: &mut Rule<'_>, statements: &[Statement]) -> Option<(usize, Planned)> {
    let sequence = Sequence::recognise(statements)?;
    let found = rule.table(&sequence.name).ok().filter(|found| !found.is_new)?;
    Some((sequence.length, sequence.plan(rule, statements, &found)))
}

impl Sequence {
    fn recognise(statements: &[Statement]) -> Option<Self> {
        let plain = statements.iter().enumerate().take_while(|(_, one)| !one.says(&Directive::Opaque));
        // Pragmas in between say nothing to the executor.
        let wanted = plain.filter(|(at, one)| *at == 0 || name::first_word(&one.sql) != "pragma");
        let mut heads = wanted.map_while(|(at, one)| Some((at, Head::read(&one.sql)?))).peekable();
        let mut next = |verb, kind| heads.next_if(|(_, head)| (head.verb, head.kind) == (verb, kind));
        let set_aside = next("alter", "table");
        let ((_, create), (_, insert)) = (next("create", "table")?, next("insert", "table")?);
        let between =
            Vec::from_iter(std::iter::from_fn(|| next("drop", "index").or_else(|| next("insert", "table"))));
        let (dropped_at, drop) = next("drop", "table")?;
        let (renamed_at, rename) = set_aside.or_else(|| next("alter", "table"))?;
        let (name, interim) =
            if renamed_at == 0 { (&create.name, &drop.name) } else { (&drop.name, &create.name) };

        let mut reader = insert.reader();
        let columns = reader.group().map(text::names_of);
        let mut reader = reader.after("select")?;
        let expressions = reader.take_until(&["from"]).items().into_iter().map(expression).collect();
        // Rows that are left out, or come from elsewhere, are no copy.
        let is_old = |mut rest: Reader<'_>| {
            text::object_name(&mut rest).is_some_and(|name| name.eq_ignore_ascii_case(&drop.name))
                && rest.is_empty()
        };
        let is_new = |head: &Head| head.name.eq_ignore_ascii_case(&create.name);
        let is_copy = is_new(&insert) && !insert.is_conditional && is_old(reader.after("from")?) && !is_new(&drop);
        let is_renamed = is_new(&rename) && is_old(rename.reader().after("rename to")?);
        let is_apart = |(_, other): &(usize, Head)| {
            renamed_at > 0 && !is_new(other) && !other.name.eq_ignore_ascii_case(&drop.name)
        };
        (is_copy && is_renamed && between.iter().all(is_apart)).then_some(())?;

        let (positions, belongings): (Vec<_>, _) =
            heads.take_while(|(_, head)| head.table.eq_ignore_ascii_case(name)).unzip();
        let length = positions.last().unwrap_or(&dropped_at.max(renamed_at)) + 1;
        let (name, interim, definition) = (name.clone(), interim.clone(), create.reader().text());
        Some(Self { name, interim, definition, columns, expressions, between, belongings, length })
    }

    fn plan(self, rule: &mut Rule<'_>, statements: &[Statement], found: &Found) -> Planned {
        found.must_be_known()?;
        let mut all = Drafts::default();
        for (at, head) in &self.between {
            if head.verb == "insert" {
                // Rows that are put elsewhere do not mind whether the copy is there: they go first.
                all.append(rule.plan_another(&statements[*at])?);
            } else if named(&found.table.indexes, &head.name).is_none() {
                return Err(refusal!(NoIndexOnOldTable(head.name, found)));
            }
        }
        // What points at the copy means the table. A column may have the same name.
        let definition = text::renamed_where(&self.definition, &self.interim, &found.name, |tokens, at| {
            (at > 0 && tokens[at - 1].is_word("references")) || Reader::new(&tokens[at + 1..]).is_symbol(".")
        });
        let mut becomes = definition::read_table(Reader::new(&definition)).ok_or(Unreadable)?;
        self.belongings.iter().for_each(|head| head.add_to(&mut becomes));
        let (values, purpose) = (self.values(&found.table, &becomes)?, format!("give {found} its new definition"));
        let create = format!("CREATE TABLE {} {}", quote(&copy_name(&found.name)), verbatim(&definition));
        let belongings = self.belongings.into_iter().map(|head| head.sql).collect();
        let steps =
            Redefinition { found, becomes: &becomes, values, purpose }.steps_as_written(create, belongings)?;
        let triggers = found.table.triggers.keys().filter(|name| named(&becomes.triggers, name).is_none());
        let indexes = found.table.indexes.keys().filter(|name| named(&becomes.indexes, name).is_none());
        let lost =
            triggers.map(|name| format!("trigger {name}")).chain(indexes.map(|name| format!("index {name}")));
        let drafts = on(found, steps).touching([&self.interim]).instead_of(LOCK.rewriting(found, found.rows));
        let drafts = drafts.with_hazard(hazard!(TakenTogether(self.length)));
        all.append(drafts.with_hazards(lost.map(|what| hazard!(GoesWithOldTable(what)))));
        *rule.table_mut(found) = becomes;
        Ok(all)
    }

    /// Which column gets what.
    fn values(&self, old: &Table, new: &Table) -> Result<Vec<Value>, Refused> {
        let [old_columns, new_columns] = [old, new].map(|table| plain_values(table).into_iter());
        let columns = self.columns.clone().unwrap_or_else(|| new_columns.map(|value| value.column).collect());
        let expressions = match self.expressions == ["*"] {
            true => old_columns.map(|value| value.expression).collect(),
            false => self.expressions.clone(),
        };
        if columns.len() != expressions.len() {
            return Err(refusal!(ValueCount(self.name, expressions.len(), columns.len())));
        }
        let is_window = |pair: &[Token]| pair[0].is_symbol(")") && pair[1].is_word("over");
        if let Some(window) = expressions.iter().find(|one| tokens(one).windows(2).any(is_window)) {
            return Err(refusal!(CopyWithWindow(window)));
        }
        // Such a column turns text into numbers where it can.
        let is_number = |column: &Column| !matches!(Affinity::of(column), Affinity::Text | Affinity::Blob);
        let value = |(column, expression): (String, String)| match column_of(old, expression.trim_matches('"')) {
            None => Ok(Value { column, expression }),
            Some(from) if !is_number(from) && column_of(new, &column).is_some_and(is_number) => {
                Err(refusal!(NumericAffinity(column, expression)))
            }
            Some(from) => Ok(Value { column, expression: quote(&from.name) }),
        };
        columns.into_iter().zip(expressions).map(value).collect()
    }
}

/// Without the name that SELECT gives it, and without the name of the one table before a column.
fn expression(mut item: Reader<'_>) -> String {
    match item.take_until(&["as"]).rest {
        item @ [_, dot, _] if dot.is_symbol(".") => render(&item[2..]),
        item => render(item),
    }
}
