//! PostgreSQL, MariaDB and MySQL take the `*` of a view for the columns of that moment. Once the statement names them, it means the same
//! beside a column that is still waiting for its drop.

use super::mention::Resolver;
use crate::catalog::Catalog;
use crate::name::joined;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_sql::quote;
use lockstep_sql::token::{tokens, verbatim};

/// The `CREATE VIEW` with a list of columns for each `*`. `None` unless the table of each is certain.
pub(super) fn spelled_out(engine: Engine, view: &ScriptStatement, catalog: &Catalog) -> Option<ScriptStatement> {
    let mut words = tokens(engine, &view.sql);
    let stars = Resolver::new(engine, catalog, &words).stars().filter(|stars| !stars.is_empty())?;
    let lists = Vec::from_iter(stars.into_iter().map(|(item, table)| {
        let qualifier = verbatim(&words[item.start..item.end - 1]);
        (item, joined(&table.columns, ", ", |column| format!(" {qualifier}{}", quote(engine, &column.name))))
    }));
    for (item, list) in lists.into_iter().rev() {
        words.splice(item, tokens(engine, &list));
    }
    Some(view.with_sql(engine, &verbatim(&words)))
}
