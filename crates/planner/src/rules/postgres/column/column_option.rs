//! Forms of ALTER COLUMN that are read word by word: settings, collations, identities and computed columns.

use crate::catalog::column::{Generation, set_collation};
use crate::rules::postgres::column::{identity, shadow, types};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::undo_log;

/// The words behind ALTER.
pub(crate) fn plan(rule: &mut Rule<'_>, found: &Found, mut words: Reader<'_>) -> Planned {
    words.word("COLUMN");
    let column = &found.column(&words.bare_name()?)?.name;
    let (shown, forward) = (found.shown(column), found.name.alter_column(column, words.text()));
    let rows_to_come = "It counts for rows that are written from here on, or for the next ANALYZE.";
    let (lock, why) = match (words.one_of(&["SET DATA", "SET", "RESET", "DROP"]), words.name().as_deref()) {
        (Some("SET"), Some("statistics")) => (SHARE_UPDATE_EXCLUSIVE, rows_to_come),
        (Some("SET"), Some("storage" | "compression")) => (ACCESS_EXCLUSIVE, rows_to_come),
        (Some("SET" | "RESET"), None) => (SHARE_UPDATE_EXCLUSIVE, "It counts from the next ANALYZE on."),
        (Some("SET DATA") | None, Some("type")) => return collated(rule, found, column, forward, words),
        (Some("SET"), Some("expression")) => return Err(refusal!(SetExpression(shown))),
        (Some("DROP"), Some("expression")) => return no_longer_computed(rule, found, column),
        (Some("DROP"), Some("identity")) => return identity::drop(rule, found, column, words.word("IF EXISTS")),
        (Some("SET"), Some("generated")) => {
            return identity::set(rule, found, column, Generation::read(&words.on_one_line()).ok_or(Unreadable)?);
        }
        _ => return Err(Unreadable),
    };
    let (forward, revert) = undo_log::column(rule, &found.name, column, &forward);
    let step = step(format!("settings of {shown}"), Phase::Expand, forward, revert);
    Ok(on(found, vec![step.holds(found, lock).why(why)]))
}

/// `TYPE ... COLLATE`, which the parser does not know. The server rebuilds indexes and checks constraints again under its lock, so a table
/// with rows only gets another collation for a column that has neither.
fn collated(rule: &mut Rule<'_>, found: &Found, column: &str, forward: String, mut words: Reader<'_>) -> Planned {
    let known = found.column(column)?;
    let data_type = syntax::data_type(&words.take_until(&["COLLATE"]).text()).ok_or(Unreadable)?;
    let printed = types::printed(rule.catalog, &data_type);
    words.expect("COLLATE")?;
    let collation = words.take_until(&["USING"]).on_one_line();
    let is_empty = found.is_new || found.is_empty_here();
    if !is_empty {
        shadow::refuse_used(rule, found, column)?;
        let indexes = found.table.indexes.values().map(|index| &index.definition);
        let mut definitions = indexes.chain(found.table.constraints.values().map(|known| &known.definition));
        let is_used = definitions.any(|text| references::mentions(text, column));
        let has_heirs = !children(rule.catalog, &found.name.key()).is_empty();
        if is_used || has_heirs || !words.is_empty() || printed != known.data_type {
            return Err(refusal!(CollationBlocks(found.shown(column))));
        }
    }
    let before = Attributes::of(known).collation.unwrap_or("pg_catalog.\"default\"");
    let back = found.name.alter_column(column, format!("TYPE {} COLLATE {before}", known.data_type));
    let why = match is_empty {
        true => "It is done only where the table is empty: then there is no index to build again.",
        false => "No index or constraint uses the column: the server changes its catalog only.",
    };
    let mut step = found.ddl(format!("type of {}", found.shown(column)), Phase::Expand, forward, back).why(why);
    step.require((is_empty && !found.is_new).then(|| found.without_rows()));
    let schema = if collation.contains('.') { "" } else { "pg_catalog." };
    rule.edit_column(found, column, |mine| {
        mine.data_type = printed;
        set_collation(mine, Some(&format!("{schema}{collation}")));
    });
    Ok(on(found, vec![step]))
}

/// DROP EXPRESSION: the values stay as they are, and clients write them.
fn no_longer_computed(rule: &mut Rule<'_>, found: &Found, column: &str) -> Planned {
    let shown = found.shown(column);
    rule.edit_column(found, column, |mine| mine.generated = None);
    let forward = vec![found.name.alter_column(column, "DROP EXPRESSION")];
    let revert = rule.statement.directed_revert();
    let told = switch(Phase::SwitchWrites, format!("write {shown}"))
        .why("From here on clients compute the value; until then they must not write it.");
    let step = found.ddl(format!("compute {shown} no longer"), Phase::Contract, forward, revert);
    Ok(on(found, vec![step.why("The values stay as they are."), told])
        .with_hazard(hazard!(NoLongerComputed(shown))))
}
