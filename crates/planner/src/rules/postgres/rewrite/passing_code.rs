//! A function or trigger that the statements create and then drop. No release knows it, yet its drop would wait for the old one.

use super::net_effect::is_plain_definition;
use crate::catalog::Catalog;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::object::Object;
use crate::name::has_word;
use crate::script::ScriptStatement;
use lockstep_sql::postgres::{self as sql, Definition, ObjectKind, ObjectName, TableObject};

/// A function or a trigger.
#[derive(PartialEq)]
struct Code<'a> {
    name: &'a str,
    /// The function's signature, or the trigger's table.
    key: String,
}

/// Leaves out both statements, if nothing else names or runs the code before its drop.
pub(super) fn left_out(statements: Vec<ScriptStatement>, catalog: &Catalog) -> Vec<ScriptStatement> {
    let mut kept = Vec::new();
    for statement in statements {
        match Code::dropped(&statement, catalog).and_then(|code| code.unused_creation(&kept, catalog)) {
            Some(creation) => _ = kept.remove(creation),
            None => kept.push(statement),
        }
    }
    kept
}

impl<'a> Code<'a> {
    fn function(written: &'a ObjectName, catalog: &Catalog) -> Option<Self> {
        (written.kind == ObjectKind::Function)
            .then(|| Self { name: &written.name.name, key: Object::of(catalog, written, false).key() })
    }

    fn trigger(written: &'a TableObject) -> Self {
        Self { name: &written.name, key: Name::of(&written.table).key() }
    }

    fn created(statement: &'a ScriptStatement, catalog: &Catalog) -> Option<Self> {
        match statement.parsed().filter(|_| statement.directives.is_empty())? {
            sql::Statement::CreateObject(create) => Self::function(&create.object, catalog),
            sql::Statement::CreateTrigger(create) => Some(Self::trigger(&create.trigger)),
            _ => None,
        }
    }

    fn dropped(statement: &'a ScriptStatement, catalog: &Catalog) -> Option<Self> {
        match statement.parsed().filter(|_| statement.directives.is_empty())? {
            sql::Statement::DropObjects(drop) if drop.objects.len() == 1 => {
                Self::function(&drop.objects[0], catalog)
            }
            sql::Statement::DropTrigger { trigger, .. } => Some(Self::trigger(trigger)),
            _ => None,
        }
    }

    fn unused_creation(&self, earlier: &[ScriptStatement], catalog: &Catalog) -> Option<usize> {
        let mut naming = (0..earlier.len()).filter(|at| has_word(&earlier[*at].sql, self.name));
        let (Some(creation), None) = (naming.next(), naming.next()) else { return None };
        let may_be_known = !catalog.is_complete
            || catalog.objects("function").any(|(_, definition)| has_word(definition, self.name))
            || catalog.objects("trigger").any(|(key, _)| has_word(key, self.name))
            || catalog.schema.tables.values().any(|table| table.triggers.contains_key(self.name));
        let is_unused = !may_be_known && earlier[creation..].iter().all(runs_no_code);
        (is_unused && Code::created(&earlier[creation], catalog)? == *self).then_some(creation)
    }
}

fn runs_no_code(statement: &ScriptStatement) -> bool {
    is_plain_definition(statement)
        || match statement.parsed() {
            Some(sql::Statement::CreateObject(create)) => matches!(create.definition, Definition::Routine { .. }),
            Some(sql::Statement::CreateTrigger(_) | sql::Statement::DropTrigger { .. }) => true,
            _ => false,
        }
}
