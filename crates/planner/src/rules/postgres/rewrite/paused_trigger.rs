//! A file drops a trigger, writes rows, and creates the trigger again. It is disabled for those writes instead, and then exchanged.

use super::replaced;
use crate::catalog::Catalog;
use crate::fold::postgres::name::Name;
use crate::script::ScriptStatement;
use lockstep_sql::postgres as sql;

pub(super) fn disabled(mut statements: Vec<ScriptStatement>, catalog: &Catalog) -> Vec<ScriptStatement> {
    for at in (0..statements.len()).rev() {
        if let Some((writes, disable, enable)) = pause(&statements[at..], catalog) {
            let drop = std::mem::replace(&mut statements[at], disable);
            statements.splice(at + writes + 1..at + writes + 1, [enable, drop]);
        }
    }
    statements
}

/// The number of writes between the first statement and the CREATE TRIGGER, and the statements that go around them.
fn pause(statements: &[ScriptStatement], catalog: &Catalog) -> Option<(usize, ScriptStatement, ScriptStatement)> {
    let (drop, later) = statements.split_first().filter(|(drop, _)| drop.directives.is_empty())?;
    let sql::Statement::DropTrigger { trigger, .. } = drop.parsed()? else { return None };
    let table = Name::of(&trigger.table);
    catalog.schema.tables.get(&table.key())?.triggers.get(&trigger.name)?;

    let writes = later
        .iter()
        .position(|one| !matches!(one.parsed(), Some(sql::Statement::Insert(_) | sql::Statement::Update(_))))?;
    let sql::Statement::CreateTrigger(create) = later[writes].parsed()? else { return None };
    (writes > 0 && create.trigger.name == trigger.name && Name::of(&create.trigger.table) == table)
        .then_some(())?;
    let switch = |keywords: &str| replaced(drop, &table.alter_part(keywords, &trigger.name));
    Some((writes, switch("DISABLE TRIGGER")?, switch("ENABLE TRIGGER")?))
}
