//! Creates, renames and drops indexes, with the names and definitions that the server gives them.

use crate::catalog::Catalog;
use crate::catalog::postgres::{IndexDefinition, typed_index};
use crate::fold::Folded;
use crate::fold::postgres::inheritance;
use crate::fold::postgres::lookup::{Reach, find, table_mut, table_of_index};
use crate::fold::postgres::name::{Name, has_own_index};
use crate::fold::postgres::new_constraint::including;
use crate::fold::postgres::syntax::{clause, literal};
use crate::name::joined;
use crate::wording::{Refused, notice, refusal};
use lockstep_core::schema::{Index, Table};
use lockstep_sql::postgres::{
    self as sql, CreateIndex, Expression, ExpressionKind, IndexKey, IndexStorage, StorageParameter,
    quote_if_needed,
};

/// The name that the statement gives its index, or else the one that the server chooses.
pub(crate) fn name_of(catalog: &Catalog, table: &Name, existing: &Table, create: &CreateIndex) -> Name {
    let unnamed = || table.default_index_name(catalog, existing, &columns_in_name(create), "idx");
    table.beside(&create.name.clone().unwrap_or_else(unnamed))
}

/// The index as the catalog has it.
pub(crate) fn in_catalog(table: &Name, existing: &Table, name: &str, create: &CreateIndex) -> Index {
    let (name, table, unique) = (quote_if_needed(name), table.key(), create.is_unique);
    let definition =
        IndexDefinition { unique, name, is_only: existing.is_partitioned(), table, body: body(create) };
    Index { unique, valid: true, definition: definition.to_string() }
}

/// Fails if the name of the new `index` is taken.
pub(crate) fn check_name(
    catalog: &Catalog,
    table: &Name,
    existing: &Table,
    index: &Name,
    create: &CreateIndex,
) -> Folded {
    let is_taken = existing.indexes.contains_key(&index.name)
        || existing.constraints.get(&index.name).is_some_and(has_own_index)
        || table.has_neighbour(catalog, &index.name);
    match is_taken {
        true if create.if_not_exists => Ok(Some(notice!(Exists { kind: "index", name: index }))),
        true => Err(refusal!(NewNameExists { shown: index, name: index.name })),
        false => Ok(None),
    }
}

pub(super) fn create(catalog: &mut Catalog, create: &CreateIndex) -> Result<(), Refused> {
    let table = Name::of(&create.table);
    let Some(existing) = find(catalog, &table)? else { return Ok(()) };
    let index = name_of(catalog, &table, existing, create);
    if check_name(catalog, &table, existing, &index, create)?.is_some() {
        return Ok(());
    }

    let made = in_catalog(&table, existing, &index.name, create);
    put(catalog, &table, if create.is_only { Reach::Only } else { Reach::Descendants }, &index.name, &made);
    Ok(())
}

/// Notes an index, and its part on each partition that it reaches.
pub(crate) fn put(catalog: &mut Catalog, table: &Name, reach: Reach, name: &str, index: &Index) {
    table_mut(catalog, table).indexes.insert(name.to_owned(), index.clone());
    if matches!(reach, Reach::Descendants) {
        inheritance::pass_on_index(catalog, table, index);
    }
}

/// Drops an index with its parts on partitions.
pub(crate) fn drop(catalog: &mut Catalog, table: &Name, name: &str) {
    let Some(dropped) = table_mut(catalog, table).indexes.remove(name) else { return };
    for partition in inheritance::partitions(catalog, table) {
        let mut indexes = table_mut(catalog, &partition).indexes.iter();
        if let Some(part) =
            indexes.find(|(_, own)| IndexDefinition::are_alike(own, &dropped)).map(|(own, _)| own.clone())
        {
            drop(catalog, &partition, &part);
        }
    }
}

/// The index of a key has the key's name, so both are renamed together.
pub(crate) fn rename(catalog: &mut Catalog, table: &Name, from: &str, to: &str) {
    rename_in(table_mut(catalog, table), from, to);
}

pub(super) fn rename_in(table: &mut Table, from: &str, to: &str) {
    if let Some(constraint) = table.constraints.remove(from) {
        table.constraints.insert(to.to_owned(), constraint);
    } else if let Some(index) = table.indexes.remove(from) {
        let renamed = IndexDefinition::edited(&index, |index| index.name = quote_if_needed(to));
        table.indexes.insert(to.to_owned(), renamed);
    }
}

/// The table of an index that a statement names. `None` if the statement passes over it, or an unknown table may have it.
pub(super) fn owner(catalog: &Catalog, index: &Name, if_exists: bool) -> Result<Option<Name>, Refused> {
    match table_of_index(catalog, index) {
        None if !if_exists && catalog.knows_all_tables() => Err(refusal!(NoObject { kind: "index", name: index })),
        table => Ok(table),
    }
}

/// The plain columns of an index.
pub(crate) fn columns_of(index: &Index, table: &Table) -> Vec<String> {
    let names = typed_index(index)
        .into_iter()
        .flat_map(|index| index.keys)
        .map(|key| sql::fold(&key.expression.to_string()));
    names.filter(|name| table.columns.iter().any(|column| column.name == *name)).collect()
}

/// As `ChooseIndexColumnNames` does it.
pub(crate) fn columns_in_name(create: &CreateIndex) -> String {
    let mut parts: Vec<String> = Vec::new();
    for plain in create.keys.iter().map(|key| name_in_index(&key.expression)).chain(create.include.iter().cloned())
    {
        let numbered = (1..).map(|number| format!("{plain}{number}"));
        let unique = [plain.clone()].into_iter().chain(numbered).find(|name| !parts.contains(name));
        parts.extend(unique);
    }
    parts.join("_")
}

/// What follows USING as the server prints it, as far as that is plain.
pub(crate) fn body(create: &CreateIndex) -> String {
    let method = quote_if_needed(create.method.as_deref().unwrap_or("btree"));
    let keys = joined(&create.keys, ", ", printed_key);
    let including = including(&create.include);
    let nulls = if create.nulls_distinct { "" } else { " NULLS NOT DISTINCT" };
    let condition = clause("WHERE", create.predicate.as_ref().map(|predicate| format!("({predicate})")));
    format!("{method} ({keys}){including}{nulls}{}{condition}", with_clause(&create.storage))
}

/// The WITH clause as the server prints it, behind a space; empty without parameters.
pub(crate) fn with_clause(storage: &IndexStorage) -> String {
    let parameter = |StorageParameter { name, value }: &StorageParameter| {
        let value = if quote_if_needed(value) == *value { value.clone() } else { literal(value) };
        format!("{}={value}", quote_if_needed(name))
    };
    if storage.parameters.is_empty() {
        String::new()
    } else {
        format!(" WITH ({})", joined(&storage.parameters, ", ", parameter))
    }
}

fn printed_key(key: &IndexKey) -> String {
    let value = match &key.expression.kind {
        ExpressionKind::Name(column) => quote_if_needed(column),
        _ => key.expression.to_string(),
    };
    let class = key.operator_class.as_ref().map(|class| format!(" {class}")).unwrap_or_default();
    let order = match (key.is_descending, key.nulls_first) {
        (true, false) => " DESC NULLS LAST",
        (true, true) => " DESC",
        (false, true) => " NULLS FIRST",
        (false, false) => "",
    };
    format!("{value}{}{class}{order}", clause("COLLATE", key.collation.as_ref()))
}

/// As `FigureIndexColname` does it.
fn name_in_index(expression: &Expression) -> String {
    match &expression.kind {
        ExpressionKind::Name(column) | ExpressionKind::Field(column) => column.clone(),
        ExpressionKind::Call { function, .. } => function.name.clone(),
        ExpressionKind::Parenthesized(operand) | ExpressionKind::Cast { operand, .. } => name_in_index(operand),
        _ => "expr".to_owned(),
    }
}
