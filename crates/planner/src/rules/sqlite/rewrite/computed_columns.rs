//! A rebuild computes a new column from other tables, or from a column that it drops. That column is added and filled first instead, so
//! that the rules and guards of an UPDATE apply.

use crate::catalog::Catalog;
use crate::catalog::column::Attributes;
use crate::fold::sqlite::lookup::{column_of, named};
use crate::name::{joined, quote};
use crate::rules::sqlite::table::copy::Value;
use crate::rules::sqlite::table::definition::{Affinity, is_constant, keys, write_column};
use crate::rules::sqlite::table::rebuild_script::{Rebuild, new_table};
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_core::schema::{Column, ConstraintKind, Table};
use lockstep_sql::sqlite::text::{self, includes, is_column, is_qualifier, render, uses};
use lockstep_sql::token::{Reader, Token};

const OUTER_JOINS: &[&str] = &["left outer join", "left join"];
const INNER_JOINS: &[&str] = &["inner join", "join"];

/// The statements that replace the CREATE TABLE and the INSERT of a rebuild which reads a column that it drops.
pub(super) fn from_dropped(
    statements: &[ScriptStatement],
    catalog: &Catalog,
) -> Option<(usize, Vec<ScriptStatement>)> {
    let rebuild = Rebuild::read(statements, catalog)?;
    let (old, new) = (&catalog.schema.tables[&rebuild.table], new_table(statements[0].sqlite()?)?.1.table);
    let dropped = Vec::from_iter(old.columns.iter().filter(|column| column_of(&new, &column.name).is_none()));
    let computed = |expression: &str| {
        dropped.iter().any(|column| uses(expression, &column.name)).then(|| expression.to_owned())
    };
    // A string in double quotes would come to mean the added column.
    let mut added = new.columns.iter().filter(|column| column_of(old, &column.name).is_none());
    if added.any(|column| rebuild.values.iter().any(|value| uses(&value.expression, &column.name))) {
        return None;
    }
    let mut first = statements[..2].to_vec();
    let fills = filled_first(&mut first, &rebuild, old, computed).filter(|fills| !fills.is_empty())?;
    Some((first.len(), [fills, first].concat()))
}

/// Takes the joins out of the INSERT of a rebuild. Returns the statements that come first.
pub(super) fn out_of_join(statements: &mut [ScriptStatement], catalog: &Catalog) -> Option<Vec<ScriptStatement>> {
    let insert = statements.get(1)?.clone();
    let (table, tokens) = with_alias_resolved(&insert.sql)?;
    let mut joins = Reader::new(&tokens);
    let mut head = joins.take_until(&[OUTER_JOINS, INNER_JOINS].concat()).rest.to_vec();
    // Without the join, a column of another table in double quotes would read as a string.
    for name in head.iter_mut().filter(|token| token.text.starts_with('"')) {
        name.text = format!("`{}`", name.value.replace('`', "``"));
    }
    let mut plain = statements.to_vec();
    plain[1] = insert.with_sql(Engine::Sqlite, &render(&head));
    let rebuild = Rebuild::read(&plain, catalog).filter(|_| !joins.is_empty())?;
    let loses_rows = read_lookups(joins, &table, catalog)?;

    let old = &catalog.schema.tables[&rebuild.table];
    let query = |list: &str| format!("(SELECT {list} FROM (SELECT 1) {})", render(joins.rest));
    let computed = |expression: &str| {
        let is_own =
            expression == quote("rowid") || old.columns.iter().any(|own| is_column(expression, &own.name));
        (!is_own).then(|| query(expression))
    };
    let mut fills = filled_first(statements, &rebuild, old, computed)?;
    if loses_rows {
        let delete = format!("DELETE FROM {} WHERE NOT EXISTS {}", quote(&table), query("1"));
        fills.insert(0, insert.with_sql(Engine::Sqlite, &delete));
    }
    Some(fills)
}

/// The first table behind FROM, and the statement with that name instead of its alias. `None` if it has a subquery or a `*`.
fn with_alias_resolved(sql: &str) -> Option<(String, Vec<Token>)> {
    let tokens = text::tokens(sql);
    let mut rest = Reader::new(&tokens);
    let head = [rest.take_until(&["from"]).rest, rest.take(2).rest].concat();
    let table = head.last()?.name()?;
    rest.word("as");
    let alias = match rest.take_until(&[OUTER_JOINS, INNER_JOINS].concat()).rest {
        [] => table.clone(),
        [alias] if !["cross", "full", "natural", "right"].iter().any(|word| alias.is_word(word)) => {
            alias.name()?
        }
        _ => return None,
    };
    let is_simple =
        tokens.iter().filter(|one| one.is_word("select") || one.is_word("distinct") || one.is_symbol("*")).count()
            == 1;
    let renamed = text::renamed_where(&render(&[&head, rest.rest].concat()), &alias, &table, is_qualifier);
    is_simple.then_some((table, renamed))
}

/// Whether there is an inner join. `None` unless each join finds at most one row of another table, by its key.
fn read_lookups(mut joins: Reader<'_>, table: &str, catalog: &Catalog) -> Option<bool> {
    let mut has_inner_join = false;
    while !joins.is_empty() {
        has_inner_join |= INNER_JOINS.contains(&joins.one_of(&[OUTER_JOINS, INNER_JOINS].concat())?);
        let source = joins.take_until(&["on"]).rest;
        let (name, alias) = (source.first()?.name()?, source.last()?.name()?);
        let (_, other) = named(&catalog.schema.tables, &name)?;
        let [_, left, _, left_column, equals, right, _, right_column] = joins.take(8).rest else { return None };
        let (column, own) =
            match (left.names(&alias) && right.names(table), right.names(&alias) && left.names(table)) {
                (true, false) => (left_column, right_column),
                (false, true) => (right_column, left_column),
                _ => return None,
            };
        let (column, own) =
            (column_of(other, &column.value)?, column_of(named(&catalog.schema.tables, table)?.1, &own.value)?);
        // Under another collation or affinity, several keys can equal one value.
        let has_collation = [column, own].into_iter().any(|column| Attributes::of(column).collation.is_some());
        let is_exact = equals.is_symbol("=") && Affinity::of(column) == Affinity::of(own) && !has_collation;
        let mut unique = keys(other, ConstraintKind::PrimaryKey).chain(keys(other, ConstraintKind::Unique));
        let is_by_key = is_exact && unique.any(|key| key.len() == 1 && includes(key, &column.name));
        let is_one_table = source.len() <= 2 || (source.len() == 3 && source[1].is_word("as"));
        (is_by_key && is_one_table && !includes(&[name, alias], table)).then_some(())?;
    }
    Some(has_inner_join)
}

/// Makes the INSERT copy each `computed` column as it is. Returns the statements that add and fill those columns.
fn filled_first(
    statements: &mut [ScriptStatement],
    rebuild: &Rebuild,
    old: &Table,
    computed: impl Fn(&str) -> Option<String>,
) -> Option<Vec<ScriptStatement>> {
    let [create, insert, ..] = statements else { return None };
    // An UPDATE would fire the triggers.
    let is_plain = old.triggers.is_empty() && create.directives.is_empty() && insert.directives.is_empty();
    let (interim, new) = new_table(create.sqlite()?).filter(|_| is_plain)?;
    let table = quote(&rebuild.table);
    let (mut values, mut fills) = (rebuild.values.clone(), Vec::new());
    for Value { column, expression } in &mut values {
        let Some(value) = computed(expression) else { continue };
        let added = column_of(&new.table, column).filter(|_| column_of(old, column).is_none())?;
        let default = added.default.clone().filter(|default| is_constant(default));
        let optional = Column { nullable: added.nullable || default.is_none(), default, ..added.clone() };
        *expression = quote(column);
        fills.push(format!(
            "ALTER TABLE {table} ADD COLUMN {}",
            write_column(&optional, &[], &new.table.spelling).ok()?
        ));
        fills.push(format!("UPDATE {table} SET {expression} = {value}"));
    }

    let columns = joined(&values, ", ", |value| quote(&value.column));
    let expressions = joined(&values, ", ", |value| value.expression.clone());
    let copy = format!("INSERT INTO {} ({columns}) SELECT {expressions} FROM {table}", quote(&interim));
    *insert = insert.with_sql(Engine::Sqlite, &copy);
    Some(fills.iter().map(|sql| insert.with_sql(Engine::Sqlite, sql)).collect())
}
