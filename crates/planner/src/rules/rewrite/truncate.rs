//! In an upgrade, TRUNCATE becomes a DELETE, which can wait for the old release, goes in batches, and keeps later rows.

use crate::catalog::Catalog;
use crate::rules::outline::{KeyOutline, Outline, is_table};
use crate::script::{Directive, ScriptStatement};
use lockstep_core::Engine;
use lockstep_sql::token::{Reader, tokens};

/// `None` unless the statement empties one table, whose DELETE fires no trigger and reaches no other table.
pub(super) fn as_delete(
    engine: Engine,
    statement: &ScriptStatement,
    catalog: &Catalog,
) -> Option<ScriptStatement> {
    if !statement.is_of_upgrade()
        || statement.says(&Directive::Opaque)
        || crate::name::first_word(&statement.sql) != "truncate"
    {
        return None;
    }
    let tokens = tokens(engine, &statement.sql);
    let mut reader = Reader::new(&tokens).after("truncate")?;
    reader.word("table");
    // RESTART IDENTITY would give the running release's numbers again. CASCADE has no effect on such a table.
    let written = reader.take_until(&["cascade", "restrict", "continue identity", "restart identity"]);
    let [write] = &Outline::of(engine, statement).writes[..] else { return None };
    let (name, table) = catalog.schema.tables.iter().find(|(name, _)| write.is_of(engine, name))?;

    let constraints = catalog.schema.tables.values().flat_map(|other| other.constraints.values());
    let is_referred_to =
        constraints.filter_map(|one| KeyOutline::of(engine, one)).any(|key| is_table(engine, &key.parent, name));
    let is_plain = table.triggers.is_empty() && !is_referred_to && !reader.is_word("restart");
    is_plain.then(|| statement.with_sql(engine, &format!("DELETE FROM {}", written.text())))
}
