//! CREATE RULE and DROP RULE: what the server makes of clients' statements before it runs them.

use crate::rules::postgres::object::{self, expand};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::words::Words;

/// As the schema calls it.
fn key(name: &str, table: &Name) -> String {
    format!("{name} of {table}")
}

fn dropping(name: &str, table: &Name) -> String {
    format!("DROP RULE {} ON {}", q(name), table.sql())
}

/// The words behind CREATE RULE.
pub(crate) fn create(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let name = words.ident()?;
    if !words.skip_past("TO") {
        return Err(refusal!(TableOmitted("rule", "CREATE RULE ... AS ON ... TO")));
    }
    let found = rule.found_named(words.name()?)?;
    if !found.is_new {
        return Err(refusal!(RuleOnUsedTable(name, found)));
    }
    let sql = rule.statement.sql.clone();
    object::put(rule, "rule", &key(&name, &found.name), sql.clone());
    let why = "The table is new: nobody waits for it.";
    let step = expand(format!("rule {name} of {found}"), sql, dropping(&name, &found.name), why);
    Ok(anywhere(vec![step.holds(&found, ACCESS_EXCLUSIVE)]))
}

/// The words behind DROP RULE.
pub(crate) fn drop(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let if_exists = words.words(&["IF", "EXISTS"]);
    let name = words.ident()?;
    let found = rule.table_behind_on(&mut words, "rule", "DROP RULE ... ON")?;
    let key = key(&name, &found.name);
    object::drop_if_there(rule, ("rule", &key), if_exists, |rule, known| {
        let back = match known {
            Some(definition) => Some(vec![definition.trim_end().trim_end_matches(';').to_owned()]),
            None => rule.statement.revert_or(Refused::UnknownRule)?,
        };
        let drafts = object::dropping_known(rule, "rule", &key, dropping(&name, &found.name), back);
        Ok(object::locking(drafts, &found.name))
    })
}
