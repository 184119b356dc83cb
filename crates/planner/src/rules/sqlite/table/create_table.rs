//! CREATE TABLE: nobody uses it yet.

use crate::rules::sqlite::prelude::*;

/// `CREATE TABLE [IF NOT EXISTS] name (...)`, and `CREATE VIRTUAL TABLE [IF NOT EXISTS] name USING module (...)`.
pub(crate) fn plan(rule: &mut Rule<'_>, head: &Head) -> Planned {
    let Head { name, sql, .. } = head;
    let table = if head.verb == "create virtual" {
        Table { options: [("virtual".to_owned(), rule.statement.sql.clone())].into(), ..Table::default() }
    } else if head.reader().is_word("as") {
        return Err(Refused::CreateTableSelect);
    } else {
        definition::read_table(head.reader()).ok_or(Unreadable)?
    };
    if rule.is_taken(name) {
        return head.name_taken(rule.view(name).is_none());
    }
    let touches = touched(rule.catalog, sql);
    rule.catalog.create_table(name, table);
    let create = step(format!("create {name}"), Phase::Expand, sql.clone(), head.drop_sql()).creates(name);
    Ok(on_all(touches, vec![create.why("Nobody uses a table that is not there yet.")]).touching([name]))
}
