//! The effect of one statement of MariaDB or MySQL on the catalog. The rules move the catalog on with the same functions.
//!
//! The server drops an index that it made for a foreign key once another key serves as well. The catalog cannot tell who made an index,
//! so here it stays.

pub(crate) mod alter_table;
pub(crate) mod clause;
pub(crate) mod column;
mod inline_references;
pub(crate) mod keys;
pub(crate) mod names;
pub(crate) mod object;
pub(crate) mod refused;
pub(crate) mod schema;
pub(crate) mod table;
pub(crate) mod trigger;
pub(crate) mod types;

use crate::catalog::Catalog;
use crate::name::is_listed;
use crate::script::{Directive, Kind, ScriptStatement};
use crate::target::Target;
use crate::wording::Refused;
use lockstep_sql::mysql::object::ObjectKind;
use lockstep_sql::mysql::{Statement, UnsupportedStatement, text};
use lockstep_sql::token::Reader;

/// The first words of statements that leave the catalog as it is. `CALL`, `EXECUTE` and `USE` may not.
const VERBS_WITHOUT_EFFECT: &str = "analyze begin check checksum commit delete describe do explain flush grant insert load lock \
    optimize release repair replace revoke rollback savepoint select set show start truncate unlock update with";

/// Objects of the server, which no catalog has.
const SERVER_OBJECTS: &str = "logfile role server tablespace user";

/// A statement that fails leaves the catalog unchanged.
pub(super) fn apply(target: Target, statement: &ScriptStatement, catalog: &mut Catalog) -> Result<(), Refused> {
    let outcome = match typed(target, statement) {
        Ok(typed) => apply_typed(target, &typed, &statement.sql, catalog),
        Err(_) if begins_without_effect(&statement.sql) => Ok(()),
        Err(why) => Err(why),
    };
    // The author has accepted that the effect may be unknown.
    if statement.says(&Directive::Opaque) { Ok(()) } else { outcome }
}

/// The statement as this version of the server understands it.
pub(crate) fn typed(target: Target, statement: &ScriptStatement) -> Result<Statement, Refused> {
    let Kind::Mysql(parsed) = &statement.kind else { return Err(Refused::Unreadable) };
    let parsed = (**parsed).clone().map_err(|error| refused::syntax_error(error, &statement.sql))?;
    Ok(inline_references::as_foreign_keys(target, &statement.sql, parsed))
}

fn apply_typed(target: Target, statement: &Statement, sql: &str, catalog: &mut Catalog) -> Result<(), Refused> {
    match statement {
        Statement::CreateTable(create) => table::create(target, catalog, create),
        Statement::AlterTable(alter) => alter_table::apply(target, catalog, alter),
        Statement::DropTables(drop) => table::drop_all(catalog, drop),
        Statement::RenameTables(rename) => table::rename_all(target, catalog, rename),
        Statement::CreateObject(create) => object::create(catalog, create),
        Statement::CreateTrigger(create) => trigger::create(catalog, create),
        Statement::AlterView(view) => {
            object::require_view(catalog, &view.name)?;
            object::create(catalog, view)
        }
        Statement::DropObjects(drop) => {
            drop.names.iter().for_each(|name| object::remove(catalog, drop.kind, name));
            Ok(())
        }
        Statement::Truncate { .. } | Statement::Insert(_) | Statement::ChangeRows(_) => Ok(()),
        Statement::Dynamic(_) => Err(Refused::DynamicSql),
        Statement::Unsupported(other) if is_without_effect(other, sql) => Ok(()),
        Statement::Unsupported(other) => Err(refused::statement(other, sql)),
    }
}

fn is_without_effect(statement: &UnsupportedStatement, sql: &str) -> bool {
    match statement {
        UnsupportedStatement::Temporary => true,
        UnsupportedStatement::ReplaceTable => false,
        // The others change only characteristics, on which no table depends. An event can get another name.
        UnsupportedStatement::AlterObject(kind) => *kind != ObjectKind::Event,
        UnsupportedStatement::OtherObject { verb, kind } => {
            is_listed(SERVER_OBJECTS, kind) || (*verb != "DROP" && is_listed("database schema", kind))
        }
        UnsupportedStatement::Other { .. } => begins_without_effect(sql),
    }
}

/// MariaDB's `SET STATEMENT ... FOR` runs any statement.
fn begins_without_effect(sql: &str) -> bool {
    let tokens = text::tokens(sql);
    let words = Reader::new(&tokens);
    VERBS_WITHOUT_EFFECT.split_whitespace().any(|verb| words.is_word(verb)) && !words.is_word("set statement")
}
