//! What numbers a column, for another one of the same table: an identity, or a sequence that belongs to the column. Both are found
//! by the server itself, so that their names, bounds and present values stay as they are.

use crate::catalog::column::{Attributes, Generation};
use crate::catalog::postgres::bounds;
use crate::rules::postgres::dialect::{Found, literal};
use crate::rules::postgres::sync;
use crate::rules::postgres::table_name::Name;
use crate::wording::{Hazard, hazard};
use lockstep_core::schema::Column;

/// From one column to another, which has its own type.
pub(crate) struct Move<'a> {
    pub(crate) table: &'a Name,
    pub(crate) from: &'a str,
    pub(crate) to: &'a str,
}

/// True when an identity or a sequence numbers it.
pub(crate) fn is_numbered(column: &Column) -> bool {
    Attributes::of(column).identity.is_some()
        || column.default.as_ref().is_some_and(|default| default.contains("nextval("))
}

/// One statement that moves it; `column` says what numbers it, `types` are those of both columns.
pub(crate) fn moved(of: &Move<'_>, column: &Column, types: [&str; 2]) -> String {
    let body = match Attributes::of(column).identity {
        Some(kind) => identity_moved(of, kind, types),
        None => sequence_moved(of),
    };
    sync::do_block(&body)
}

/// What a person should know when such a column gets another type.
pub(crate) fn hazard(found: &Found, column: &Column, to: &str) -> Option<Hazard> {
    let shown = found.shown(&column.name);
    let sequence = column.default.as_deref()?.strip_prefix("nextval('")?.split("'::").next()?;
    Some(hazard!(SequenceKeepsType(shown, sequence, to)))
}

fn owned(of: &Move<'_>) -> String {
    format!("pg_catalog.pg_get_serial_sequence({}, {})", literal(&of.table.sql()), literal(of.from))
}

/// It belongs to the other column, and goes when that goes.
fn sequence_moved(of: &Move<'_>) -> String {
    format!(
        "\nDECLARE\n  numbers text := {};\nBEGIN\n  IF numbers IS NOT NULL THEN\n    \
         EXECUTE pg_catalog.format('ALTER SEQUENCE %s OWNED BY %s.%I', numbers, {}, {});\n  END IF;\nEND ",
        owned(of),
        literal(&of.table.sql()),
        literal(of.to)
    )
}

/// An identity cannot move: it is made again, with all that its sequence had.
fn identity_moved(of: &Move<'_>, kind: Generation, [from_type, to_type]: [&str; 2]) -> String {
    let alter = |column: &str| of.table.alter_part("ALTER COLUMN", column);
    let bound = |column: &str, index: usize| {
        let (then, now) = (bounds(from_type)[index], bounds(to_type)[index]);
        if then == now {
            format!("it.{column}")
        } else {
            format!("CASE WHEN it.{column} = {then} THEN {now} ELSE it.{column} END")
        }
    };
    format!(
        "\nDECLARE\n  numbers text := {owned};\n  it pg_catalog.pg_sequence;\n  last bigint;\n  called boolean;\n  given text[];\n  line text;\nBEGIN\n  \
         given := {given};\n  SELECT * INTO STRICT it FROM pg_catalog.pg_sequence WHERE seqrelid = numbers::pg_catalog.regclass;\n  \
         EXECUTE 'SELECT last_value, is_called FROM ' || numbers INTO last, called;\n  \
         {drop} DROP IDENTITY;\n  \
         EXECUTE pg_catalog.format({add} || ' (SEQUENCE NAME %s START WITH %s INCREMENT BY %s MINVALUE %s MAXVALUE %s CACHE %s %s)',\n    \
         numbers, it.seqstart, it.seqincrement, {min}, {max}, it.seqcache, CASE WHEN it.seqcycle THEN 'CYCLE' ELSE 'NO CYCLE' END);\n  \
         PERFORM pg_catalog.setval(numbers::pg_catalog.regclass, last, called);\n  \
         given := {taken} || given;\n  FOREACH line IN ARRAY given LOOP\n    EXECUTE line;\n  END LOOP;\nEND ",
        owned = owned(of),
        // Whoever may use the sequence still can, and nobody else whom the agent's role gives rights by default.
        given = said_of_sequence(
            "pg_catalog.format('GRANT %s ON SEQUENCE %s TO %s%s', one.privilege_type, numbers, whom, CASE WHEN one.is_grantable THEN ' WITH GRANT OPTION' ELSE '' END)"
        ),
        taken = said_of_sequence("pg_catalog.format('REVOKE ALL ON SEQUENCE %s FROM %s', numbers, whom)"),
        drop = alter(of.from),
        // Percent signs of names are none of the format's.
        add = literal(&format!("{} ADD GENERATED {kind} AS IDENTITY", alter(of.to).replace('%', "%%"))),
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
