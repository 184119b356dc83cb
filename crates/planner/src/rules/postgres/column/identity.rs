//! An identity on an existing column: added, dropped, made stricter, or made from a `serial`. Clients are notified before their
//! writes must change.

use crate::catalog::column::{Attributes, Generation};
use crate::draft::{Draft, one_by_one, switch};
use crate::fold::postgres as fold;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::new_column::{Identity, sequence_of};
use crate::fold::postgres::syntax::literal;
use crate::name::quote;
use crate::rules::postgres::column::{self, Numbering, move_sequence};
use crate::rules::postgres::dialect::{NOTED_REACH, RuleContext, TableInfo};
use crate::rules::postgres::{sync, undo_log};
use crate::rules::rule::{Planned, nothing, on};
use crate::script::ScriptStatement;
use crate::wording::{Refused, hazard, notice, refusal};
use lockstep_core::schema::Column;
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{self as sql, ColumnChange, ObjectKind};

fn step(found: &TableInfo, name: &str, phase: Phase, forward: String, revert: String) -> Draft {
    found.ddl(name, phase, forward, revert).why("Only the catalog changes: the table is not scanned.")
}

/// Which kind it is from here on, and from when clients must leave the column out.
fn kind(found: &TableInfo, column: &str, to: Generation) -> Vec<Draft> {
    let other = if to == Generation::Always { Generation::ByDefault } else { Generation::Always };
    let set = |kind: Generation| found.name.alter_column(column, format!("SET GENERATED {kind}"));
    let shown = found.display_name(column);
    let name = format!("make {shown} generated {}", to.words());
    if to != Generation::Always || found.is_new {
        return vec![step(found, &name, Phase::Expand, set(to), set(other))];
    }
    let notify = switch(Phase::SwitchWrites, format!("wait until no client writes {shown}"));
    vec![notify, step(found, &name, Phase::Contract, set(to), set(other))]
}

/// SET GENERATED.
pub(crate) fn set(rule: &mut RuleContext<'_>, found: &TableInfo, column: &str, to: Generation) -> Planned {
    let shown = found.display_name(column);
    if Attributes::of(found.column(column)?).identity.ok_or_else(|| refusal!(NoIdentity { column: shown }))? == to
    {
        return Ok(nothing(
            found,
            notice!(AlreadySet { name: shown, state: format!("generated {}", to.words()) }),
        ));
    }
    fold::alter_column::set_generation(rule.catalog, &found.name, column, to);
    Ok(on(found, kind(found, column, to)))
}

/// ADD GENERATED.
pub(crate) fn add(rule: &mut RuleContext<'_>, found: &TableInfo, column: &str, identity: &Identity) -> Planned {
    fold::alter_column::add_identity(rule.catalog, &found.name, column, identity)?;
    let shown = found.display_name(column);
    // Clients that write the column go on doing so until they know.
    let generation = if found.is_new { identity.generation } else { Generation::ByDefault };
    let forward =
        found.name.alter_column(column, format!("ADD {}", Identity { generation, ..identity.clone() }.sql()));
    let revert = found.name.alter_column(column, "DROP IDENTITY");
    let mut steps = vec![step(found, &format!("add an identity to {shown}"), Phase::Expand, forward, revert)];
    if generation != identity.generation {
        steps.extend(kind(found, column, Generation::Always));
    }
    let sequence = identity.sequence(&found.name, column);
    Ok(on(found, steps).with_hazards((!found.is_new).then(|| hazard!(IdentityStartsOver { sequence }))))
}

/// DROP IDENTITY.
pub(crate) fn drop(rule: &mut RuleContext<'_>, found: &TableInfo, column: &str, if_exists: bool) -> Planned {
    let known = found.column(column)?.clone();
    let shown = found.display_name(column);
    let Some(identity) = Attributes::of(&known).identity else {
        return if_exists
            .then(|| nothing(found, notice!(NoIdentity { column: shown })))
            .ok_or(refusal!(NoIdentity { column: shown }));
    };
    let mut steps =
        if identity == Generation::Always { kind(found, column, Generation::ByDefault) } else { Vec::new() };
    steps.push(switch(Phase::SwitchWrites, format!("wait until all clients write {shown}")));
    let revert = made_again(rule, found, &known)?;
    let forward = found.name.alter_column(column, "DROP IDENTITY");
    let dropped = found.ddl(format!("drop the identity of {shown}"), Phase::Contract, forward, None);
    let why = "No remaining client omits the column. A rollback recreates the identity, \
        starting after the highest value.";
    steps.push(dropped.reverted_by(one_by_one(revert)).why(why));
    fold::alter_column::drop_identity(rule.catalog, &found.name, column);
    Ok(on(found, steps))
}

/// The identity with the sequence that it has now, by what the catalog says of it.
fn made_again(rule: &RuleContext<'_>, found: &TableInfo, column: &Column) -> Result<Vec<String>, Refused> {
    let sequence = sequence_of(&found.name, &column.name);
    let known = rule.catalog.sequence(&sequence.key());
    let options =
        known.ok_or_else(|| refusal!(UnknownSequence { column: found.display_name(&column.name) }))?.options();
    let add = format!("ADD GENERATED BY DEFAULT AS IDENTITY (SEQUENCE NAME {} {options})", sequence.sql());
    let (table, quoted) = (found.sql(), quote(&column.name));
    Ok(vec![
        found.name.alter_column(&column.name, add),
        format!(
            "SELECT pg_catalog.setval({}::pg_catalog.regclass, highest) FROM (SELECT max({quoted}) AS highest FROM {table}) AS of_rows \
             WHERE highest IS NOT NULL",
            literal(&sequence.sql())
        ),
    ])
}

/// The table, the column, its identity and the sequence, if the statements say no more than that, in whatever order.
fn said(statements: &[ScriptStatement]) -> Option<(Name, String, Identity, Name)> {
    let (mut dropped, mut changes) = (Vec::new(), Vec::new());
    for statement in statements {
        match statement.parsed()? {
            sql::Statement::DropObjects(drop) if drop.kind == ObjectKind::Sequence && !drop.cascade => {
                dropped.extend(&drop.objects)
            }
            sql::Statement::AlterTable(alter) => {
                for action in &alter.actions {
                    let (column, change) = column::altered(action)?;
                    changes.push(((Name::of(&alter.table), column), change));
                }
            }
            _ => return None,
        }
    }

    let [(one, ColumnChange::DropDefault), (other, ColumnChange::AddIdentity(identity))] = &changes[..] else {
        return None;
    };
    let [sequence] = dropped[..] else { return None };
    (one == other).then(|| (one.0.clone(), one.1.to_owned(), Identity::of(identity), Name::of(&sequence.name)))
}

/// A `serial` becomes an identity: DROP DEFAULT, DROP SEQUENCE and ADD GENERATED run in one transaction. Between them, an INSERT
/// without the column would fail, and a new sequence would repeat numbers. Also returns how many statements it takes.
pub(crate) fn from_serial(rule: &mut RuleContext<'_>, rest: &[ScriptStatement]) -> Option<(usize, Planned)> {
    let complete = |length| Some((length, said(rest.get(..length)?)?));
    let (length, (table, column, identity, sequence)) = (2..=3).find_map(complete)?;
    let found = &rule.found(table).ok().filter(|found| !found.is_new)?;
    let default = Some(format!("nextval('{sequence}'::regclass)"));
    let known = found.column(&column).ok().filter(|known| known.default == default)?;
    let options = rule.catalog.sequence(&sequence.key())?.options();
    let alter = |change: &str| found.name.alter_column(&known.name, change);
    let theirs = format!("{}::pg_catalog.regclass", move_sequence::serial_sequence(&found.name, &known.name));
    let old = format!("{}::pg_catalog.regclass", literal(&sequence.sql()));
    // The number is read while the table is locked, and given once more.
    let moved = |from: &str, to: &str, [drop, create]: [String; 2]| {
        sync::do_block(&format!(
            "\nDECLARE\n  next bigint := pg_catalog.nextval({from});\nBEGIN\n  {drop};\n  {create};\n  PERFORM pg_catalog.setval({to}, next, false);\nEND "
        ))
    };
    let drop = format!("DROP SEQUENCE {}", sequence.sql());
    let (mut forward, restore) = undo_log::keeping(rule, &drop, Vec::new());
    // Clients that write the column go on doing so until they know.
    let add = alter(&format!("ADD {}", Identity { generation: Generation::ByDefault, ..identity.clone() }.sql()));
    forward.extend([alter("DROP DEFAULT"), moved(&old, &theirs, [drop, add])]);
    let Numbering { create, next, own } =
        Numbering::new(&sequence, found, &known.name, &known.data_type, &options);
    let mut revert = vec![
        format!("LOCK TABLE {} IN ACCESS EXCLUSIVE MODE", found.sql()),
        moved(&theirs, &old, [alter("DROP IDENTITY"), create]),
        found.name.set_default(&known.name, &next),
        own,
    ];
    revert.extend(restore);
    let step = found
        .ddl(format!("add an identity to {}", found.display_name(&known.name)), Phase::Expand, forward, revert)
        .why("The identity continues where the sequence stopped. Only the catalog changes.");
    let mut steps = vec![step];
    if identity.generation == Generation::Always {
        steps.extend(kind(found, &known.name, Generation::Always));
    }
    fold::alter_column::set_default(rule.catalog, &found.name, NOTED_REACH, &known.name, None);
    rule.catalog.drop_object("sequence", &sequence.key());
    let added = fold::alter_column::add_identity(rule.catalog, &found.name, &known.name, &identity);
    Some((length, added.map(|()| on(found, steps))))
}
