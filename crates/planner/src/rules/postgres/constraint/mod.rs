//! Constraints as they are written, and as the server has them.

pub(crate) mod add_constraint;
pub(crate) mod drop_constraint;
pub(crate) mod foreign_key;
pub(crate) mod replace_key;

use crate::rules::postgres::dialect;
use crate::rules::postgres::prelude::*;
use sqlparser::ast::{
    ConstraintCharacteristics, DeferrableInitial, ExcludeConstraint, ForeignKeyConstraint, IndexColumn,
    NullsDistinctOption, ReferentialAction,
};

/// A constraint that is to be made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct New {
    pub(crate) name: String,
    pub(crate) kind: ConstraintKind,
    pub(crate) columns: Vec<String>,
    /// As the server prints it, as far as that is plain; and as a statement says it.
    pub(crate) definition: String,
    /// Of a CHECK: its condition.
    pub(crate) condition: Option<String>,
    /// Of a foreign key: the table it points at, and its columns there.
    pub(crate) refers_to: Option<(Name, Vec<String>)>,
    /// False: NULL equals NULL.
    pub(crate) nulls_distinct: bool,
}

impl New {
    fn of(kind: ConstraintKind, name: String, columns: Vec<String>, definition: String) -> Self {
        Self { name, kind, columns, definition, condition: None, refers_to: None, nulls_distinct: true }
    }

    pub(crate) fn in_catalog(&self) -> Constraint {
        Constraint { kind: self.kind, columns: self.columns.clone(), definition: self.definition.clone() }
    }
}

/// Puts a constraint into a table of the catalog. The columns of a primary key become NOT NULL.
pub(crate) fn put(table: &mut Table, name: &str, constraint: Constraint) {
    for column in table.columns.iter_mut().filter(|column| constraint.columns.contains(&column.name)) {
        column.nullable &= constraint.kind != ConstraintKind::PrimaryKey;
    }
    table.constraints.insert(name.to_owned(), constraint);
}

/// Reads a constraint. `of_column`: it stands beside this column.
pub(crate) fn read(
    catalog: &Catalog,
    table: &Name,
    taken: &Table,
    written: &TableConstraint,
    of_column: Option<&str>,
) -> Result<New, Refused> {
    let named = |written: &Option<Ident>, columns: &str, label: &str| {
        written.as_ref().map_or_else(|| table.default_index_name(taken, columns, label), name::meant)
    };
    let or_own =
        |columns: Vec<String>| of_column.filter(|_| columns.is_empty()).map_or(columns, |own| vec![own.into()]);
    match written {
        TableConstraint::PrimaryKey(key) => {
            let columns = or_own(key.columns.iter().map(plain_column).collect::<Result<_, _>>()?);
            let rest = including(&key.include) + deferring(key.characteristics.as_ref());
            let definition = format!("PRIMARY KEY ({}){rest}", list(&columns));
            Ok(New::of(ConstraintKind::PrimaryKey, named(&key.name, "", "pkey"), columns, definition))
        }
        TableConstraint::Unique(unique) => {
            let columns = or_own(unique.columns.iter().map(plain_column).collect::<Result<_, _>>()?);
            let nulls_distinct = unique.nulls_distinct != NullsDistinctOption::NotDistinct;
            let nulls = if nulls_distinct { "" } else { " NULLS NOT DISTINCT" };
            let rest = including(&unique.include) + deferring(unique.characteristics.as_ref());
            let definition = format!("UNIQUE{nulls} ({}){rest}", list(&columns));
            let name = named(&unique.name, &columns.join("_"), "key");
            Ok(New { nulls_distinct, ..New::of(ConstraintKind::Unique, name, columns, definition) })
        }
        TableConstraint::ForeignKey(key) => {
            let columns = or_own(key.columns.iter().map(name::meant).collect());
            let target = Name::of(&key.foreign_table)?;
            let mut there: Vec<String> = key.referred_columns.iter().map(name::meant).collect();
            if there.is_empty() {
                let parent = if target == *table { Some(taken) } else { catalog.schema.tables.get(&target.key()) };
                let unknown = || refusal!(UnknownParentKey(target, table, key.foreign_table));
                there.clone_from(&parent.and_then(dialect::primary_key).ok_or_else(unknown)?.1.columns);
            }
            let definition =
                format!("FOREIGN KEY ({}) REFERENCES {target}({}){}", list(&columns), list(&there), rules(key));
            let name = named(&key.name, &columns.join("_"), "fkey");
            let new = New::of(ConstraintKind::ForeignKey, name, columns, definition);
            Ok(New { refers_to: Some((target, there)), ..new })
        }
        TableConstraint::Check(check) => {
            let condition = check.expr.to_string();
            let columns = taken.columns.iter().map(|column| column.name.clone());
            let columns: Vec<String> = columns.filter(|column| references::mentions(&condition, column)).collect();
            let column = of_column.map(str::to_owned).or_else(|| (columns.len() == 1).then(|| columns[0].clone()));
            let inherit = if check.no_inherit { " NO INHERIT" } else { "" };
            let name = named(&check.name, &column.unwrap_or_default(), "check");
            let definition = format!("CHECK (({condition})){inherit}");
            Ok(New { condition: Some(condition), ..New::of(ConstraintKind::Check, name, columns, definition) })
        }
        TableConstraint::Exclude(exclude) => {
            let plain = exclude.elements.iter().filter_map(|element| plain_column(&element.column).ok());
            let mut columns: Vec<String> = plain.collect();
            if exclude.name.is_none() && columns.len() < exclude.elements.len() {
                return Err(Refused::UnnamedExclusion);
            }
            let name = named(&exclude.name, &columns.join("_"), "excl");
            columns.retain(|column| taken.columns.iter().any(|known| known.name == *column));
            let unnamed = ExcludeConstraint { name: None, ..exclude.clone() };
            Ok(New::of(ConstraintKind::Exclusion, name, columns, unnamed.to_string()))
        }
        other => Err(refusal!(UnknownConstraintKind(other))),
    }
}

/// What follows the columns that a foreign key points at, without what is the default.
fn rules(key: &ForeignKeyConstraint) -> String {
    let action =
        |event, action: Option<_>| clause(event, action.filter(|action| *action != ReferentialAction::NoAction));
    let matching = key.match_kind.as_ref().map(|kind| format!(" {kind}")).filter(|kind| !kind.ends_with("SIMPLE"));
    let actions = action("ON UPDATE", key.on_update) + &action("ON DELETE", key.on_delete);
    matching.unwrap_or_default() + &actions + deferring(key.characteristics.as_ref())
}

fn plain_column(column: &IndexColumn) -> Result<String, Refused> {
    match &column.column.expr {
        Expr::Identifier(ident) => Ok(name::meant(ident)),
        other => Err(refusal!(KeyOnExpression(other))),
    }
}

/// `a, "B"`, as the server prints it.
pub(crate) fn list(columns: &[String]) -> String {
    joined(columns.iter(), ", ", |column| as_printed(column))
}

/// The INCLUDE clause of a key or an index.
pub(crate) fn including(columns: &[Ident]) -> String {
    let list = joined(columns, ", ", |column| as_printed(&name::meant(column)));
    if list.is_empty() { list } else { format!(" INCLUDE ({list})") }
}

fn deferring(characteristics: Option<&ConstraintCharacteristics>) -> &'static str {
    match characteristics {
        Some(how) if how.initially == Some(DeferrableInitial::Deferred) => " DEFERRABLE INITIALLY DEFERRED",
        Some(how) if how.deferrable == Some(true) => " DEFERRABLE",
        _ => "",
    }
}

/// How a key is added to a table in use: the concurrent build of its `index`, and the statement by which it takes that over.
pub(crate) fn key_statements(found: &Found, name: &str, index: &str, definition: &str) -> [String; 2] {
    let (head, rest) = definition.split_once('(').unwrap_or((definition, ""));
    let (columns, rest) = rest.split_once(')').unwrap_or((rest, ""));
    let deferring = Checking::of(rest).deferral.unwrap_or_default();
    let including = rest.strip_suffix(deferring).unwrap_or(rest);
    let nulls = if head.contains("NULLS NOT DISTINCT") { " NULLS NOT DISTINCT" } else { "" };
    let what = if head.starts_with("PRIMARY KEY") { "PRIMARY KEY" } else { "UNIQUE" };
    [
        format!("CREATE UNIQUE INDEX CONCURRENTLY {} ON {} ({columns}){including}{nulls}", q(index), found.sql()),
        found.name.add_constraint(name, format!("{what} USING INDEX {}{deferring}", q(index))),
    ]
}

/// The plain columns of an index.
pub(crate) fn columns_of(index: &Index, found: &Found) -> Vec<String> {
    let known = |key: &str| Some(found.column(&name::folded(key)).ok()?.name.clone());
    IndexDefinition::of(index).iter().flat_map(IndexDefinition::columns).filter_map(known).collect()
}
