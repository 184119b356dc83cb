//! Moves a column's identity, or the sequences that belong to it, to another column of the same table. The server looks them up
//! itself, so that their names, bounds and current values stay.

use crate::catalog::column::{Attributes, Generation};
use crate::catalog::postgres::bounds;
use crate::draft::Draft;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::new_column::sequence_of;
use crate::fold::postgres::syntax::literal;
use crate::rules::postgres::dialect::{RuleContext, TableInfo};
use crate::rules::postgres::sync;
use crate::wording::{Hazard, hazard};
use lockstep_core::schema::Column;
use lockstep_core::step::Action;

/// True when an identity or a sequence numbers it.
pub(crate) fn is_numbered(column: &Column) -> bool {
    Attributes::of(column).identity.is_some()
        || column.default.as_ref().is_some_and(|default| default.contains("nextval("))
}

/// One statement that moves what numbers `column` between two of its forms; `None` when nothing numbers it.
pub(crate) fn moved(table: &Name, column: &Column, [from, to]: [&Column; 2]) -> Option<String> {
    match Attributes::of(column).identity {
        Some(kind) => Some(sync::do_block(&identity_moved(table, kind, from, to))),
        None => is_numbered(column).then(|| owned_moved(table, &from.name, &to.name)),
    }
}

/// What a person should know when such a column gets another type.
pub(crate) fn hazard(found: &TableInfo, column: &Column, to: &str) -> Option<Hazard> {
    let shown = found.display_name(&column.name);
    let sequence = column.default.as_deref()?.strip_prefix("nextval('")?.split("'::").next()?;
    Some(hazard!(SequenceKeepsType { column: shown, sequence, to }))
}

/// SQL for the name of the sequence that belongs to a column.
pub(crate) fn serial_sequence(table: &Name, column: &str) -> String {
    format!("pg_catalog.pg_get_serial_sequence({}, {})", literal(&table.sql()), literal(column))
}

/// An identity cannot move: it is made again, with all that its sequence had.
fn identity_moved(table: &Name, kind: Generation, from: &Column, to: &Column) -> String {
    let alter = |column: &str| table.alter_part("ALTER COLUMN", column);
    let bound = |column: &str, index: usize| {
        let (then, now) = (bounds(&from.data_type)[index], bounds(&to.data_type)[index]);
        if then == now {
            format!("it.{column}")
        } else {
            format!("CASE WHEN it.{column} = {then} THEN {now} ELSE it.{column} END")
        }
    };
    format!(
        "\nDECLARE\n  numbers text := {owned};\n  it pg_catalog.pg_sequence;\n  last bigint;\n  called boolean;\n  given text[];\n  line text;\nBEGIN\n  \
         given := {given}\n    || {comment};\n  SELECT * INTO STRICT it FROM pg_catalog.pg_sequence WHERE seqrelid = numbers::pg_catalog.regclass;\n  \
         EXECUTE 'SELECT last_value, is_called FROM ' || numbers INTO last, called;\n  \
         {drop} DROP IDENTITY;\n  \
         EXECUTE pg_catalog.format({add} || ' (SEQUENCE NAME %s START WITH %s INCREMENT BY %s MINVALUE %s MAXVALUE %s CACHE %s %s)',\n    \
         numbers, it.seqstart, it.seqincrement, {min}, {max}, it.seqcache, CASE WHEN it.seqcycle THEN 'CYCLE' ELSE 'NO CYCLE' END);\n  \
         PERFORM pg_catalog.setval(numbers::pg_catalog.regclass, last, called);\n  \
         given := {taken} || given;\n  FOREACH line IN ARRAY given LOOP\n    EXECUTE line;\n  END LOOP;\nEND ",
        owned = serial_sequence(table, &from.name),
        // Whoever may use the sequence still can, and nobody else whom the agent's role gives rights by default.
        given = said_of_sequence(
            "pg_catalog.format('GRANT %s ON SEQUENCE %s TO %s%s', one.privilege_type, numbers, whom, CASE WHEN one.is_grantable THEN ' WITH GRANT OPTION' ELSE '' END)"
        ),
        comment = "pg_catalog.format('COMMENT ON SEQUENCE %s IS %L', numbers, pg_catalog.obj_description(numbers::pg_catalog.regclass, 'pg_class'))",
        taken = said_of_sequence("pg_catalog.format('REVOKE ALL ON SEQUENCE %s FROM %s', numbers, whom)"),
        drop = alter(&from.name),
        // Percent signs of names are none of the format's.
        add = literal(&format!("{} ADD GENERATED {kind} AS IDENTITY", alter(&to.name).replace('%', "%%"))),
        min = bound("seqmin", 0),
        max = bound("seqmax", 1),
    )
}

/// A statement for each right that others than its owner have on the sequence `numbers`.
fn said_of_sequence(statement: &str) -> String {
    format!(
        "ARRAY(SELECT {statement}\n    FROM pg_catalog.pg_class AS known, pg_catalog.aclexplode(known.relacl) AS one,\n      \
         LATERAL (SELECT CASE one.grantee WHEN 0 THEN 'PUBLIC' ELSE one.grantee::pg_catalog.regrole::text END) AS role (whom)\n    \
         WHERE known.oid = numbers::pg_catalog.regclass AND one.grantee <> known.relowner)"
    )
}

/// Sequences that belong to a column go when it is dropped, even those that number nothing; later statements may name them. `adding`
/// adds the column `going`, and its revert is what drops it: these sequences go over to `staying` before, and come back with it.
pub(crate) fn hand_over(rule: &RuleContext<'_>, table: &Name, (going, staying): (&str, &str), adding: &mut Draft) {
    if may_have_one(rule)
        && let Action::Statements { statements: forward, .. } = &mut adding.step.forward
        && let Some(Action::Statements { statements: revert, .. }) = &mut adding.step.revert
    {
        forward.push(owned_moved(table, staying, going));
        revert.insert(0, owned_moved(table, going, staying));
    }
}

/// True when a sequence is known that numbers no column. Whose it is, the catalog does not say.
fn may_have_one(rule: &RuleContext<'_>) -> bool {
    let numbers = |key: &str, table: &str, known: &Column| {
        let is_own = |table: Name| sequence_of(&table, &known.name).key() == key;
        let by_identity = !known.options.is_empty() && Name::from_key(table).is_some_and(is_own);
        by_identity || known.default.as_ref().is_some_and(|text| text.contains(&format!("nextval('{key}'::")))
    };
    let tables = &rule.catalog.schema.tables;
    let is_used =
        |key| tables.iter().any(|(name, table)| table.columns.iter().any(|known| numbers(key, name, known)));
    rule.catalog.objects("sequence").any(|(key, _)| !is_used(key))
}

/// What makes every sequence that belongs to `from` belong to `to`.
fn owned_moved(table: &Name, from: &str, to: &str) -> String {
    let body = format!(
        "\nDECLARE\n  owned record;\nBEGIN\n  FOR owned IN\n    SELECT link.objid::pg_catalog.regclass AS sequence\n    \
         FROM pg_catalog.pg_depend AS link, pg_catalog.pg_class AS known, pg_catalog.pg_attribute AS owner\n    \
         WHERE link.classid = 'pg_catalog.pg_class'::pg_catalog.regclass AND link.refclassid = link.classid AND link.deptype = 'a'\n      \
         AND known.oid = link.objid AND known.relkind = 'S' AND owner.attrelid = {regclass}::pg_catalog.regclass\n      \
         AND link.refobjid = owner.attrelid AND link.refobjsubid = owner.attnum AND owner.attname = {from}\n  LOOP\n    \
         EXECUTE pg_catalog.format('ALTER SEQUENCE %s OWNED BY %s.%I', owned.sequence, {regclass}, {to});\n  END LOOP;\nEND ",
        regclass = literal(&table.sql()),
        from = literal(from),
        to = literal(to),
    );
    sync::do_block(&body)
}
