//! The effect of SQLite's statements.

pub(crate) mod column;
pub(crate) mod constraint;
pub(crate) mod lookup;
pub(crate) mod object;
pub(crate) mod query;
pub(crate) mod rename;

use crate::catalog::Catalog;
use crate::fold::Folded;
use crate::script::{Directive, ScriptStatement};
use crate::wording::{Refused, refusal, statements};
use lockstep_sql::sqlite::Statement;
use lockstep_sql::sqlite::table::{AlterTable, Alteration};
use lockstep_sql::token::{Reader, Token, beginning};

/// Moves the catalog on by one statement. The catalog does not follow an opaque one.
pub(crate) fn statement(catalog: &mut Catalog, statement: &ScriptStatement) -> Folded {
    if statement.says(&Directive::Opaque) {
        return Ok(None);
    }
    match statement.sqlite().ok_or_else(|| not_understood(&statement.sql))? {
        Statement::CreateTable(create) => object::create_table(catalog, create),
        Statement::CreateTemporaryTable(create) => object::create_temporary_table(catalog, create),
        Statement::CreateIndex(create) => object::create_index(catalog, create),
        Statement::CreateView(create) => object::create_view(catalog, create),
        Statement::CreateTrigger(create) => object::create_trigger(catalog, create),
        Statement::Drop(object) => object::drop(catalog, object),
        Statement::AlterTable(AlterTable { table, action }) => match action {
            Alteration::AddColumn(new) => column::add(catalog, table, new),
            Alteration::DropColumn(name) => column::drop(catalog, table, name),
            Alteration::RenameColumn(names) => rename::column(catalog, table, &names.from, &names.to),
            Alteration::RenameTo(name) => rename::table(catalog, table, name),
            Alteration::Constraint(change) => constraint::change(catalog, table, change),
        }
        .map(|()| None),
        Statement::Pragma(pragma) if pragma.name == "legacy_alter_table" && !pragma.value.is_empty() => {
            catalog.legacy_alter_table = pragma.is_on();
            Ok(None)
        }
        Statement::WriteRows(_) | Statement::Pragma(_) | Statement::Analyze(_) => Ok(None),
        Statement::Unsupported { first_words } if Reader::new(first_words).is_word("select") => Ok(None),
        Statement::Unsupported { first_words } => Err(unsupported(first_words, &statement.sql)),
    }
}

/// The statement `sql` has no known effect.
pub(crate) fn unsupported(first_words: &[Token], sql: &str) -> Refused {
    let listed = statements::refusal(statements::SQLITE, |head| Reader::new(first_words).is_word(head));
    listed.unwrap_or_else(|| not_understood(sql))
}

/// The statement `sql` cannot be read.
pub(crate) fn not_understood(sql: &str) -> Refused {
    refusal!(NotUnderstood { detail: beginning(sql) })
}
