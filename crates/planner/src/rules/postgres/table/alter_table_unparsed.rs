//! Forms of ALTER TABLE that the parser does not know. Several in one statement are planned one after the other.

use crate::catalog::column::{Generation, set_collation};
use crate::catalog::postgres::Checking;
use crate::rules::postgres::column::{identity, shadow, types};
use crate::rules::postgres::constraint::foreign_key;
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::table::{partition, rename_table, table_option};
use crate::rules::postgres::words::{Words, parsed};
use crate::rules::postgres::{references, undo_log};
use crate::script::Kind;

pub(crate) fn plan(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let if_exists = words.words(&["IF", "EXISTS"]);
    let only = if words.word("ONLY") { "ONLY " } else { "" };
    let name = words.name()?;
    if if_exists && rule.lacks_table(&name) {
        return Ok(nothing(&name, hazard!(Absent("table", name))));
    }
    let reason = match &rule.statement.kind {
        Kind::Opaque(reason) => reason.as_str(),
        Kind::Parsed(_) => "there is no rule for it yet",
    };
    let parts = words.parts();
    if let [part] = parts.as_slice() {
        return one(rule, &name, *part, reason);
    }
    let each = |part: Words| {
        let sql = format!("ALTER TABLE {only}{} {}", name.sql(), part.text());
        let kind =
            parsed(&sql).map_or_else(|| Kind::Opaque(reason.to_owned()), |parsed| Kind::Parsed(parsed.into()));
        rule.plan_another(&Statement { sql, kind, ..rule.statement.clone() })
    };
    parts.into_iter().map(each).collect()
}

fn one(rule: &mut Rule<'_>, name: &Name, mut words: Words, reason: &str) -> Planned {
    let (found, whole) = (rule.found_named(name.clone()), words.text());
    if words.words(&["SET", "SCHEMA"]) {
        let to = Name::new(&words.ident()?, &name.name);
        rename_table::plan(rule, &found?, &to)
    } else if is_setting(&whole) {
        Ok(table_option::settings(rule, &found?, &whole))
    } else if words.words(&["CLUSTER", "ON"]) || words.words(&["SET", "WITHOUT", "CLUSTER"]) {
        let (found, revert) = (found?, rule.statement.revert_or(Refused::UnknownSetting)?);
        let step = step(format!("settings of {found}"), Phase::Expand, name.alter(whole), revert);
        Ok(on(name, vec![step.holds(name, SHARE_UPDATE_EXCLUSIVE).why("The server notes it in its catalog.")]))
    } else if words.words(&["ATTACH", "PARTITION"]) {
        partition::attach(rule, &found?, words)
    } else if words.words(&["DETACH", "PARTITION"]) {
        partition::detach(rule, &found?, words)
    } else if let Some(column) = not_null(words) {
        Err(refusal!(NamedNotNull(name, q(&column))))
    } else if words.words(&["ALTER", "CONSTRAINT"]) {
        deferring(rule, &found?, words)
    } else if words.words(&["ALTER", "COLUMN"]) || words.word("ALTER") {
        of_column(rule, &found?, &words.ident()?, words, reason)
    } else {
        Err(refusal!(NotUnderstood(reason)))
    }
}

/// The column of ADD CONSTRAINT ... NOT NULL, which PostgreSQL 18 knows.
fn not_null(mut words: Words) -> Option<String> {
    words.expect(&["ADD"]).ok()?;
    if words.word("CONSTRAINT") {
        words.ident().ok()?;
    }
    words.expect(&["NOT", "NULL"]).and_then(|()| words.ident()).ok()
}

/// ALTER CONSTRAINT: when a foreign key is checked.
fn deferring(rule: &mut Rule<'_>, found: &Found, mut words: Words) -> Planned {
    let constraint = words.ident()?;
    let rest = words.text().to_uppercase();
    let known = found.constraint(&constraint)?;
    let is_deferrable = !rest.contains("NOT DEFERRABLE") && rest.contains("DEFERRABLE");

    let plain = known.definition.replace(" INITIALLY DEFERRED", "").replace(" DEFERRABLE", "");
    let after = match (is_deferrable, rest.contains("INITIALLY DEFERRED")) {
        (_, true) => format!("{plain} DEFERRABLE INITIALLY DEFERRED"),
        (true, false) => format!("{plain} DEFERRABLE"),
        (false, false) => plain,
    };
    let say = |definition: &str| {
        let how = Checking::of(definition).deferral.unwrap_or(" NOT DEFERRABLE");
        found.name.alter(format!("ALTER CONSTRAINT {}{how}", q(&constraint)))
    };
    let step = found
        .ddl(format!("when {constraint} is checked"), Phase::Expand, say(&after), say(&known.definition))
        .why("The server notes it in its catalog: no row is looked at.")
        .holds_all(foreign_key::target_of(known), ACCESS_EXCLUSIVE);
    rule.redefine_constraint(found, &constraint, after);
    Ok(on(found, vec![step]).with_hazard(hazard!(CheckedAtOtherTime(constraint))))
}

fn of_column(rule: &mut Rule<'_>, found: &Found, column: &str, mut words: Words, reason: &str) -> Planned {
    found.column(column)?;
    let alter = |change: &str| found.name.alter_column(column, change);
    let shown = found.shown(column);
    let rest = words.text();
    let setting = |rule: &mut Rule<'_>, lock: Mode, why: &str| {
        let (forward, revert) = undo_log::column(rule, &found.name, column, &alter(&rest));
        let step = step(format!("settings of {shown}"), Phase::Expand, forward, revert);
        Ok(on(found, vec![step.holds(found, lock).why(why)]))
    };
    if let Some(what) =
        ["STATISTICS", "STORAGE", "COMPRESSION"].into_iter().find(|what| words.words(&["SET", what]))
    {
        let lock = if what == "STATISTICS" { SHARE_UPDATE_EXCLUSIVE } else { ACCESS_EXCLUSIVE };
        return setting(rule, lock, "It counts for rows that are written from here on, or for the next ANALYZE.");
    }
    if words.word("TYPE") || words.words(&["SET", "DATA", "TYPE"]) {
        return collated(rule, found, column, &rest, words);
    }
    if words.words(&["SET", "EXPRESSION"]) {
        return Err(refusal!(SetExpression(shown)));
    }
    if words.words(&["DROP", "EXPRESSION"]) {
        return no_longer_computed(rule, found, column);
    }
    if is_setting(&rest) {
        return setting(rule, SHARE_UPDATE_EXCLUSIVE, "It counts from the next ANALYZE on.");
    }
    if words.words(&["DROP", "IDENTITY"]) {
        let if_exists = words.words(&["IF", "EXISTS"]);
        return identity::drop(rule, found, column, if_exists);
    }
    if words.words(&["SET", "GENERATED"])
        && let Some(generation) = Generation::read(&words.text())
    {
        return identity::set(rule, found, column, generation);
    }
    Err(refusal!(NotUnderstood(reason)))
}

/// `TYPE ... COLLATE`, which the parser does not know. The server rebuilds indexes and checks constraints again under its lock, so a table
/// with rows only gets another collation for a column that has neither.
fn collated(rule: &mut Rule<'_>, found: &Found, column: &str, change: &str, mut words: Words) -> Planned {
    let known = found.column(column)?.clone();
    let unknown = || refusal!(NotUnderstood("a type that it does not know"));
    let data_type = words.take_until(&["COLLATE"]).text();
    words.expect(&["COLLATE"]).map_err(|_| unknown())?;
    let collation = words.take_until(&["USING"]).text().replace(" . ", ".");
    let parsed = parsed(&format!("CREATE TABLE t (c {data_type})"));
    let Some(sqlparser::ast::Statement::CreateTable(create)) = parsed else { return Err(unknown()) };
    let printed = create.columns.first().map(|written| types::printed(rule.catalog, &written.data_type));
    let alter = |change: &str| found.name.alter_column(column, change);
    let is_empty = found.is_new || found.is_empty_here();
    if !is_empty {
        shadow::refuse_used(rule, found, column)?;
        let indexes = found.table.indexes.values().map(|index| &index.definition);
        let mut definitions = indexes.chain(found.table.constraints.values().map(|known| &known.definition));
        let is_used = definitions.any(|text| references::mentions(text, column));
        let has_heirs = rule
            .catalog
            .schema
            .tables
            .values()
            .any(|table| table.parents().any(|parent| parent == found.name.key()));
        if is_used || has_heirs || !words.is_empty() || printed.as_ref() != Some(&known.data_type) {
            return Err(refusal!(CollationBlocks(found.shown(column))));
        }
    }
    let before = Attributes::of(&known).collation;
    let back = alter(&format!("TYPE {} COLLATE {}", known.data_type, before.unwrap_or("pg_catalog.\"default\"")));
    let why = match is_empty {
        true => {
            "Indexes are recreated, and it is done only where the table is empty: then there is nothing to make."
        }
        false => "No index or constraint uses the column: the server changes its catalog only.",
    };
    let mut step =
        found.ddl(format!("type of {}", found.shown(column)), Phase::Expand, alter(change), back).why(why);
    step.require((is_empty && !found.is_new).then(|| found.without_rows()));
    let schema = if collation.contains('.') { "" } else { "pg_catalog." };
    rule.edit_column(found, column, |mine| {
        mine.data_type = printed.unwrap_or_default();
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

/// `SET (...)` and `RESET (...)`.
fn is_setting(change: &str) -> bool {
    let upper = change.to_uppercase();
    upper.starts_with("SET (") || upper.starts_with("RESET (")
}
