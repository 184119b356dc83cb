//! Follows tables and columns through the renames of a rollback.

use super::effect::Effect;
use crate::name::is_helper;
use lockstep_core::Engine;
use lockstep_sql::name::is_same;

/// A table or column, whatever it is called.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Id(usize);

struct Named {
    /// `None` for a table.
    table: Option<Id>,
    /// `None` once it is dropped.
    now: Option<String>,
    /// Its name before the current transaction.
    committed: String,
    /// Its name for the new release.
    known: String,
}

/// All tables and columns that the rollback has named so far.
pub(super) struct Identities {
    engine: Engine,
    all: Vec<Named>,
    /// The positions of those that the current transaction has renamed.
    renamed: Vec<usize>,
    /// False while the late steps are reverted. The new release knows the names that they leave.
    pub(super) is_before_deployment: bool,
}

impl Identities {
    pub(super) fn new(engine: Engine) -> Self {
        Self { engine, all: Vec::new(), renamed: Vec::new(), is_before_deployment: false }
    }

    pub(super) fn table(&mut self, name: &str) -> Id {
        self.find(None, name)
    }

    pub(super) fn column(&mut self, table: Id, name: &str) -> Id {
        self.find(Some(table), name)
    }

    fn find(&mut self, table: Option<Id>, name: &str) -> Id {
        let is_it = |one: &Named| {
            one.table == table && one.now.as_ref().is_some_and(|now| is_same(self.engine, now, name))
        };
        Id(self.all.iter().rposition(is_it).unwrap_or_else(|| {
            let name = name.to_owned();
            self.all.push(Named { table, now: Some(name.clone()), committed: name.clone(), known: name });
            self.all.len() - 1
        }))
    }

    pub(super) fn known(&self, id: Id) -> &str {
        &self.all[id.0].known
    }

    pub(super) fn committed(&self, id: Id) -> &str {
        &self.all[id.0].committed
    }

    /// True when no release has known it.
    pub(super) fn is_helper(&self, id: Id) -> bool {
        is_own(self.known(id))
    }

    pub(super) fn apply(&mut self, effect: &Effect) {
        match effect {
            Effect::DropTable(table) => {
                let Id(at) = self.table(table);
                self.all[at].now = None;
            }
            Effect::DropColumn { table, column } => {
                let table = self.table(table);
                let Id(at) = self.column(table, column);
                self.all[at].now = None;
            }
            Effect::RenameTable { from, to } => self.rename(None, from, to),
            Effect::RenameColumn { table, from, to } => {
                let table = self.table(table);
                self.rename(Some(table), from, to);
            }
            _ => {}
        }
    }

    fn rename(&mut self, table: Option<Id>, from: &str, to: &str) {
        let Id(at) = self.find(table, from);
        let named = &mut self.all[at];
        named.now = Some(to.to_owned());
        if !is_own(to) && (!self.is_before_deployment || is_own(&named.known)) {
            to.clone_into(&mut named.known);
        }
        self.renamed.push(at);
    }

    pub(super) fn commit(&mut self) {
        for at in self.renamed.drain(..) {
            let Named { now, committed, .. } = &mut self.all[at];
            now.iter().for_each(|now| now.clone_into(committed));
        }
    }
}

/// For a name in the quotes of any engine.
pub(super) fn is_own(name: &str) -> bool {
    is_helper(name.trim_start_matches('`'))
}
