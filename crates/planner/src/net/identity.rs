//! What a table or column is, whatever its name is at the moment.

use crate::catalog::Catalog;
use lockstep_core::Engine;
use lockstep_core::schema::Column;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Index, IndexMut};

/// A table or a column. A namesake of a dropped one has another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Id(usize);

pub(super) struct Identity {
    /// The table of a column.
    pub(super) table: Option<Id>,
    /// The name that the catalog has for it after the operations so far.
    pub(super) key: String,
    /// Its name before the first operation, or when it is created. Without a schema.
    pub(super) first_name: String,
    /// Every name that it gets, in lower case.
    pub(super) names: BTreeSet<String>,
    /// True when the upgrade creates it, or its table.
    pub(super) is_new: bool,
}

impl Identity {
    pub(super) fn has_name(&self, name: &str) -> bool {
        self.names.contains(&name.to_lowercase())
    }
}

/// The tables and columns that the statements so far have named.
pub(super) struct Identities {
    engine: Engine,
    all: Vec<Identity>,
    /// By the table of a column, and the present name as the catalog has it.
    named: BTreeMap<(Option<Id>, String), Id>,
}

impl Identities {
    pub(super) fn new(engine: Engine) -> Self {
        Self { engine, all: Vec::new(), named: BTreeMap::new() }
    }

    /// The table that the catalog now has under this key.
    pub(super) fn table(&mut self, key: &str) -> Id {
        self.find_or_add(None, key)
    }

    pub(super) fn column(&mut self, table: Id, name: &str) -> Id {
        self.find_or_add(Some(table), name)
    }

    /// The identity itself, or the table of a column.
    pub(super) fn table_of(&self, id: Id) -> Id {
        self[id].table.unwrap_or(id)
    }

    /// The columns of these tables that have been named.
    pub(super) fn columns_of<'a>(&'a self, tables: &'a BTreeSet<Id>) -> impl Iterator<Item = Id> + 'a {
        let of_table = |table: &Id| {
            let table = Some(*table);
            self.named.range((table, String::new())..).take_while(move |((own, _), _)| *own == table)
        };
        tables.iter().flat_map(of_table).map(|(_, id)| *id)
    }

    /// What the catalog has under the present name of a column.
    pub(super) fn definition<'a>(&self, column: Id, catalog: &'a Catalog) -> Option<&'a Column> {
        let table = catalog.schema.tables.get(&self[self[column].table?].key)?;
        table.columns.iter().find(|known| crate::name::is_same(self.engine, &known.name, &self[column].key))
    }

    /// `to` is the key of a table, or the name of a column.
    pub(super) fn rename(&mut self, id: Id, to: &str) {
        self.forget(id);
        let table = self[id].table;
        let name = self.own_name(table, to).to_lowercase();
        self[id].names.insert(name);
        to.clone_into(&mut self[id].key);
        self.named.insert(self.lookup_key(table, to), id);
    }

    /// Frees its name.
    pub(super) fn forget(&mut self, id: Id) {
        let key = self.lookup_key(self[id].table, &self[id].key);
        self.named.remove(&key);
    }

    /// After a statement whose effect is not followed, any name may mean something else.
    pub(super) fn forget_all(&mut self) {
        self.named.clear();
    }

    fn find_or_add(&mut self, table: Option<Id>, name: &str) -> Id {
        let key = self.lookup_key(table, name);
        if let Some(id) = self.named.get(&key) {
            return *id;
        }
        let (id, first_name) = (Id(self.all.len()), self.own_name(table, name));
        let is_new = table.is_some_and(|table| self[table].is_new);
        self.all.push(Identity {
            table,
            key: name.to_owned(),
            names: [first_name.to_lowercase()].into(),
            first_name,
            is_new,
        });
        self.named.insert(key, id);
        id
    }

    fn lookup_key(&self, table: Option<Id>, name: &str) -> (Option<Id>, String) {
        let tells_case = self.engine == Engine::Postgres || (self.engine != Engine::Sqlite && table.is_none());
        (table, if tells_case { name.to_owned() } else { name.to_lowercase() })
    }

    /// The name without its schema and its quotes.
    pub(super) fn own_name(&self, table: Option<Id>, name: &str) -> String {
        let is_qualified = self.engine == Engine::Postgres && table.is_none();
        let last = is_qualified.then(|| lockstep_sql::token::tokens(self.engine, name).pop()).flatten();
        last.map_or_else(|| name.to_owned(), |token| token.value)
    }
}

impl Index<Id> for Identities {
    type Output = Identity;

    fn index(&self, Id(at): Id) -> &Identity {
        &self.all[at]
    }
}

impl IndexMut<Id> for Identities {
    fn index_mut(&mut self, Id(at): Id) -> &mut Identity {
        &mut self.all[at]
    }
}
