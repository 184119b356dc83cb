//! An index or a constraint in terms of identities, so that it can be recognised under other names.

use super::identity::{Id, Identities};
use crate::catalog::Catalog;
use crate::catalog::postgres::IndexDefinition;
use crate::rules::outline::KeyOutline;
use lockstep_core::Engine;
use lockstep_core::schema::{Constraint, ConstraintKind, Index, Table};
use lockstep_sql::sqlite::object::CreateIndex;
use lockstep_sql::token::{Reader, Token, tokens};
use lockstep_sql::{Kind, is_mysql, mysql};

#[derive(Clone, Debug)]
pub(super) struct Key {
    pub(super) table: Id,
    /// As the catalog has it at that moment.
    pub(super) table_name: String,
    pub(super) name: String,
    pub(super) kind: KeyKind,
    /// Set unless it is a constraint.
    pub(super) index: Option<Index>,
    /// The columns of its own table that it names, in order.
    pub(super) columns: Vec<Id>,
    /// What a foreign key points at.
    pub(super) parent: Option<Parent>,
    /// Its definition, without its name and its parent.
    terms: Vec<Term>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum KeyKind {
    /// An index that is not unique.
    Plain,
    Unique,
    Primary,
    Foreign,
    /// A check or an exclusion constraint.
    Condition,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Parent {
    pub(super) table: Id,
    pub(super) columns: Vec<Id>,
}

#[derive(Clone, Debug, PartialEq)]
enum Term {
    Column(Id),
    Text(String),
}

/// Reads the keys of one table.
pub(super) struct KeyReader<'a> {
    pub(super) engine: Engine,
    /// It has the parents of foreign keys.
    pub(super) catalog: &'a Catalog,
    pub(super) name: &'a str,
    pub(super) table: &'a Table,
}

impl KeyReader<'_> {
    /// Its keys for which `is_wanted` holds, given a name and a definition.
    pub(super) fn keys(&self, identities: &mut Identities, is_wanted: impl Fn(&str, &str) -> bool) -> Vec<Key> {
        let mut keys = Vec::new();
        for (name, known) in self.table.constraints.iter().filter(|(name, one)| is_wanted(name, &one.definition)) {
            keys.push(self.constraint(name, known, identities));
        }
        for (name, known) in self.table.indexes.iter().filter(|(name, one)| is_wanted(name, &one.definition)) {
            keys.push(self.index(name, known, identities));
        }
        keys
    }

    fn index(&self, name: &str, index: &Index, identities: &mut Identities) -> Key {
        let body = match self.engine {
            Engine::Postgres => IndexDefinition::of(index).map(|known| known.body),
            Engine::Mariadb | Engine::Mysql => mysql::key::Key::of(index).map(|known| known.named("").written()),
            Engine::Sqlite => CreateIndex::of(&index.definition).map(|known| known.key.text),
        };
        // An index that failed to build equals no other.
        let body = body.filter(|_| index.valid).unwrap_or_else(|| index.definition.clone());
        let kind = if index.unique { KeyKind::Unique } else { KeyKind::Plain };
        Key { index: Some(index.clone()), ..self.key(name, kind, &tokens(self.engine, &body), identities) }
    }

    fn constraint(&self, name: &str, constraint: &Constraint, identities: &mut Identities) -> Key {
        let kind = match constraint.kind {
            ConstraintKind::PrimaryKey => KeyKind::Primary,
            ConstraintKind::Unique => KeyKind::Unique,
            ConstraintKind::ForeignKey => KeyKind::Foreign,
            ConstraintKind::Check | ConstraintKind::Exclusion => KeyKind::Condition,
        };
        let all = tokens(self.engine, &constraint.definition);
        let mut rest = Reader::new(&all);
        let mut own = rest.take_until(&["references"]).rest.to_vec();
        own.extend(rest.rest.iter().skip_while(|token| !token.is_symbol(")")).cloned());

        let mut key = self.key(name, kind, &own, identities);
        if kind == KeyKind::Foreign {
            key.columns = constraint.columns.iter().map(|column| identities.column(key.table, column)).collect();
            key.parent = self.parent(constraint, identities);
        }
        key
    }

    fn key(&self, name: &str, kind: KeyKind, definition: &[Token], identities: &mut Identities) -> Key {
        let table = identities.table(self.name);
        let mut term = |token: &Token| {
            // The catalogs of MariaDB and MySQL quote every name.
            let may_be_column = token.kind == Kind::Name || !is_mysql(self.engine);
            match self.table.columns.iter().find(|column| may_be_column && token.names(&column.name)) {
                Some(column) => Term::Column(identities.column(table, &column.name)),
                None if token.kind == Kind::Word => Term::Text(token.value.to_lowercase()),
                None => Term::Text(token.value.clone()),
            }
        };
        let terms = Vec::from_iter(definition.iter().map(&mut term));
        let columns = terms.iter().filter_map(|term| if let Term::Column(id) = term { Some(*id) } else { None });
        let (table_name, name) = (self.name.to_owned(), name.to_owned());
        Key { table, table_name, name, kind, index: None, columns: columns.collect(), parent: None, terms }
    }

    /// `None` if the catalog does not have it.
    fn parent(&self, constraint: &Constraint, identities: &mut Identities) -> Option<Parent> {
        let KeyOutline { parent, parent_columns, .. } = KeyOutline::of(self.engine, constraint)?;
        self.catalog.schema.tables.get(&parent).filter(|known| !known.is_partitioned())?;
        let table = identities.table(&parent);
        Some(Parent { table, columns: parent_columns.iter().map(|name| identities.column(table, name)).collect() })
    }
}

impl Key {
    /// True when the two differ in their names at most.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        self.has_columns_of(other) && self.index.is_some() == other.index.is_some() && self.terms == other.terms
    }

    /// True when the two are of one kind, and between the same columns.
    pub(super) fn has_columns_of(&self, other: &Self) -> bool {
        (self.table, self.kind, &self.columns, &self.parent)
            == (other.table, other.kind, &other.columns, &other.parent)
    }

    /// True when the two cannot exist at once.
    pub(super) fn has_name_of(&self, engine: Engine, other: &Self) -> bool {
        let is_of_one_table = self.table == other.table || self.table_name == other.table_name;
        let shares_names = match (engine, self.kind, other.kind) {
            (Engine::Postgres | Engine::Sqlite, ..) | (_, KeyKind::Foreign, KeyKind::Foreign) => true,
            (_, KeyKind::Foreign, _) | (_, _, KeyKind::Foreign) => false,
            _ => is_of_one_table,
        };
        shares_names && crate::name::is_same(engine, &self.name, &other.name)
    }

    /// True for its own columns, and for those that it points at.
    pub(super) fn uses(&self, column: Id) -> bool {
        self.columns.contains(&column) || self.points_at(column)
    }

    pub(super) fn points_at(&self, column: Id) -> bool {
        self.parent.as_ref().is_some_and(|parent| parent.columns.contains(&column))
    }

    /// True for its own table, and for its parent.
    pub(super) fn is_about(&self, table: Id) -> bool {
        self.table == table || self.parent.as_ref().is_some_and(|parent| parent.table == table)
    }

    /// True for an index or a unique key that begins with these columns, in any order.
    pub(super) fn begins_with(&self, columns: &[Id]) -> bool {
        matches!(self.kind, KeyKind::Plain | KeyKind::Unique | KeyKind::Primary)
            && self.columns.get(..columns.len()).is_some_and(|first| columns.iter().all(|id| first.contains(id)))
    }

    /// True for a foreign key that may need this index of its parent.
    pub(super) fn may_rely_on(&self, engine: Engine, index: &Self) -> bool {
        let can_serve = index.kind != KeyKind::Plain || is_mysql(engine);
        can_serve && self.parent.as_ref().is_some_and(|parent| index.begins_with(&parent.columns))
    }
}
