//! An identity on a column that is there: given, taken away, or made stricter. Clients know before what they must write themselves.

use crate::catalog::column::{Attributes, Generation, set_identity};
use crate::catalog::postgres::Sequence;
use crate::draft::{Draft, one_by_one, switch};
use crate::name::quote as q;
use crate::rules::postgres::column::{self, Identity};
use crate::rules::postgres::dialect::{Found, Rule, literal};
use crate::rules::postgres::object;
use crate::rules::rule::{Planned, nothing, on};
use crate::wording::{Refused, hazard, refusal};
use lockstep_core::schema::Column;
use lockstep_core::step::Phase;

fn step(found: &Found, name: &str, phase: Phase, forward: String, revert: String) -> Draft {
    found.ddl(name, phase, forward, revert).why("The server changes its catalog only: no row is looked at.")
}

/// Which kind it is from here on, and from when clients must leave the column out.
pub(crate) fn kind(found: &Found, column: &str, to: Generation) -> Vec<Draft> {
    let other = if to == Generation::Always { Generation::ByDefault } else { Generation::Always };
    let set = |kind: Generation| found.name.alter_column(column, format!("SET GENERATED {kind}"));
    let shown = found.shown(column);
    let name = format!("identity of {shown} {}", to.words());
    if to != Generation::Always || found.is_new {
        return vec![step(found, &name, Phase::Expand, set(to), set(other))];
    }
    vec![
        switch(Phase::SwitchWrites, format!("leave {shown} out")),
        step(found, &name, Phase::Contract, set(to), set(other)),
    ]
}

/// Notes a new identity and its sequence in the catalog.
pub(crate) fn note(rule: &mut Rule<'_>, found: &Found, column: &Column, generation: Generation) {
    rule.edit_column(found, &column.name, |mine| set_identity(mine, Some(generation)));
    let sequence = column::sequence_of(&found.name, &column.name);
    object::put(rule, "sequence", &sequence.key(), Sequence::plain(&column.data_type).to_string());
}

/// SET GENERATED.
pub(crate) fn set(rule: &mut Rule<'_>, found: &Found, column: &str, to: Generation) -> Planned {
    let known = found.column(column)?;
    let shown = found.shown(column);
    match Attributes::of(known).identity {
        None => return Err(refusal!(NoIdentity(shown))),
        Some(kind) if kind == to => {
            return Ok(nothing(found, hazard!(AlreadyGenerated(shown, to.words()))));
        }
        Some(_) => {}
    }
    rule.edit_column(found, column, |mine| set_identity(mine, Some(to)));
    Ok(on(found, kind(found, column, to)))
}

/// ADD GENERATED.
pub(crate) fn add(rule: &mut Rule<'_>, found: &Found, column: &str, identity: &Identity) -> Planned {
    let known = found.column(column)?.clone();
    let shown = found.shown(column);
    if known.nullable || known.default.is_some() || known.generated.is_some() || !known.options.is_empty() {
        return Err(refusal!(CannotBeIdentity(shown)));
    }
    // Clients that write the column go on doing so until they know.
    let generation = if found.is_new { identity.generation } else { Generation::ByDefault };
    let forward =
        found.name.alter_column(column, format!("ADD {}", Identity { generation, ..identity.clone() }.sql()));
    let revert = found.name.alter_column(column, "DROP IDENTITY");
    let mut steps = vec![step(found, &format!("identity of {shown}"), Phase::Expand, forward, revert)];
    if generation != identity.generation {
        steps.extend(kind(found, column, Generation::Always));
    }
    note(rule, found, &known, identity.generation);
    let sequence = column::sequence_of(&found.name, column);
    let mut drafts = on(found, steps);
    if !found.is_new {
        drafts.warn(hazard!(IdentityStartsOver(sequence)));
    }
    Ok(drafts)
}

/// DROP IDENTITY.
pub(crate) fn drop(rule: &mut Rule<'_>, found: &Found, column: &str, if_exists: bool) -> Planned {
    let known = found.column(column)?.clone();
    let shown = found.shown(column);
    let Some(identity) = Attributes::of(&known).identity else {
        if if_exists {
            return Ok(nothing(found, hazard!(NoIdentity(shown))));
        }
        return Err(refusal!(NoIdentity(shown)));
    };
    let mut steps = Vec::new();
    if identity == Generation::Always {
        steps.extend(kind(found, column, Generation::ByDefault));
    }
    steps.push(switch(Phase::SwitchWrites, format!("write {shown}")));
    let revert = made_again(rule, found, &known)?;
    let forward = found.name.alter_column(column, "DROP IDENTITY");
    let dropped = found.ddl(format!("no identity of {shown}"), Phase::Contract, forward, None);
    let why = "No client is left that leaves the column out. A rollback makes it again behind the highest number.";
    steps.push(dropped.reverted_by(one_by_one(revert)).why(why));
    rule.edit_column(found, column, |mine| set_identity(mine, None));
    rule.catalog.drop_object("sequence", &column::sequence_of(&found.name, column).key());
    Ok(on(found, steps))
}

/// The identity with the sequence that it has now, by what the catalog says of it.
fn made_again(rule: &Rule<'_>, found: &Found, column: &Column) -> Result<Vec<String>, Refused> {
    let sequence = column::sequence_of(&found.name, &column.name);
    let options = rule
        .catalog
        .sequence(&sequence.key())
        .map(Sequence::options)
        .ok_or_else(|| refusal!(UnknownSequence(found.shown(&column.name))))?;
    let (table, quoted) = (found.sql(), q(&column.name));
    Ok(vec![
        found.name.alter_column(
            &column.name,
            format!("ADD GENERATED BY DEFAULT AS IDENTITY (SEQUENCE NAME {} {options})", sequence.sql()),
        ),
        format!(
            "SELECT pg_catalog.setval({}::pg_catalog.regclass, highest) FROM (SELECT max({quoted}) AS highest FROM {table}) AS of_rows \
             WHERE highest IS NOT NULL",
            literal(&sequence.sql())
        ),
    ])
}
