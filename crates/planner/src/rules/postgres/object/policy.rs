//! Policies of row security.

use crate::rules::postgres::object::{self, NOTED};
use crate::rules::postgres::prelude::*;

/// The option of its table under which the catalog has it.
fn option(policy: &str) -> String {
    format!("policy {policy}")
}

pub(crate) fn create(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let (policy, found) = rule.name_and_table(&mut words, "ON")?;
    let definition = rule.statement.parsed().ok_or(Unreadable)?.to_string();
    rule.table_mut(&found).options.insert(option(&policy), definition);
    let forward = syntax::qualified(&rule.statement.sql, "ON")?;
    let revert = found.name.on_table("DROP POLICY", &policy);
    let step = found.ddl(format!("policy {policy} of {found}"), Phase::Expand, forward, revert).why(NOTED);
    Ok(anywhere(vec![step.makes("policy", &policy, Some(&found.name.key()))])
        .with_hazard(Hazard::OtherRowsVisible))
}

pub(crate) fn drop(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let if_exists = words.word("IF EXISTS");
    let (policy, found) = rule.name_and_table(&mut words, "ON")?;
    words.cascade()?;
    if rule.table_mut(&found).options.remove(&option(&policy)).is_none() && if_exists {
        return Ok(nothing_at_all(hazard!(Absent("policy", format!("{policy} of {found}")))));
    }
    let drop = found.name.on_table("DROP POLICY", &policy);
    let drafts = object::dropping(rule, format!("policy {policy} of {found}"), drop, None);
    Ok(object::locking(drafts, &found.name).drop_object("policy", &policy, Some(&found.name.key())))
}

pub(crate) fn alter(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let (policy, found) = rule.name_and_table(&mut words, "ON")?;
    let forward = found.name.on_table("ALTER POLICY", &policy) + &words.tail();
    let revert = if words.word("RENAME TO") {
        let (to, options) = (words.bare_name()?, &mut rule.table_mut(&found).options);
        options.remove(&option(&policy)).map(|definition| options.insert(option(&to), definition));
        Some(vec![format!("{} RENAME TO {}", found.name.on_table("ALTER POLICY", &to), q(&policy))])
    } else {
        rule.revert_of("policy", &policy)?
    };
    let step = found.ddl(format!("policy {policy} of {found}"), Phase::Expand, forward, revert).why(NOTED);
    Ok(anywhere(vec![step]).with_hazard(Hazard::OtherRowsVisible))
}

/// Words of statements that row security is not moved past.
const MUST_FOLLOW: [&str; 4] = ["rename", "disable", "no force", "drop table"];

/// Without a policy, row security hides every row. So a table in use gets it only after the file's policies for that table.
pub(crate) fn before_row_security(statements: &mut [Statement], catalog: &Catalog) {
    use Operation::{EnableRowLevelSecurity, ForceRowLevelSecurity};
    for at in (0..statements.len()).rev() {
        let Some(Ast::AlterTable(alter)) = statements[at].parsed() else { continue };
        let Ok(table) = Name::of(&alter.name) else { continue };
        let is_meant = |one: &Operation| matches!(one, EnableRowLevelSecurity | ForceRowLevelSecurity);
        if !alter.operations.iter().all(is_meant) || catalog.table(&table.key()) == Known::Absent {
            continue;
        }
        let says = |later: &Statement, word: &str| name::has_word(&later.sql, word);
        let may_pass = |later: &&Statement| !MUST_FOLLOW.iter().any(|word| says(later, word));
        let passed = statements[at..].iter().take_while(may_pass).enumerate();
        let last = passed.filter(|(_, later)| says(later, "policy") && says(later, &table.name)).last();
        let end = at + last.map_or(0, |(count, _)| count);
        statements[at..=end].rotate_left(1);
    }
}
