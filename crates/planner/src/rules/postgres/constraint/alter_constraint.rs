//! ALTER CONSTRAINT and RENAME CONSTRAINT.

use crate::catalog::postgres::Checking;
use crate::draft::{Drafts, one_by_one, together};
use crate::fold::postgres::foreign_key::{ForeignKey, target_of};
use crate::fold::postgres::new_constraint::{self, NewConstraint};
use crate::fold::postgres::syntax::literal;
use crate::fold::postgres::{self as fold};
use crate::name::quote;
use crate::rules::postgres::constraint::add_constraint;
use crate::rules::postgres::dialect::{ACCESS_EXCLUSIVE, RuleContext, TableInfo};
use crate::rules::postgres::sync;
use crate::rules::rule::{Planned, nothing, on};
use crate::wording::Refused::{self, Unreadable};
use crate::wording::{hazard, notice, refusal};
use lockstep_core::schema::ConstraintKind;
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{self as sql, Deferral, TableAction};

pub(crate) fn rename(rule: &mut RuleContext<'_>, found: &TableInfo, from: &str, to: &str) -> Planned {
    fold::constraint::rename(rule.target, rule.catalog, &found.name, from, to);

    let (forward, revert) = (found.name.rename_constraint(from, to), found.name.rename_constraint(to, from));
    let step = found
        .ddl(format!("rename constraint {from} of {found}"), Phase::Expand, forward, revert)
        .can_follow_release();
    Ok(on(found, vec![step.why("Clients name a constraint only in ON CONFLICT ON CONSTRAINT.")]))
}

/// Changes when a foreign key is checked, and whether a foreign key or a check is enforced.
pub(crate) fn plan(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    name: &str,
    deferral: Option<Deferral>,
    is_enforced: Option<bool>,
) -> Planned {
    let mut drafts = Drafts::default();
    if deferral.is_some() || is_enforced.is_none() {
        drafts.append(defer(rule, found, name, deferral.ok_or(Unreadable)?)?);
    }
    if let Some(is_enforced) = is_enforced {
        drafts.append(enforce(rule, &rule.found(found.name.clone())?, name, is_enforced)?);
    }
    Ok(drafts)
}

fn defer(rule: &mut RuleContext<'_>, found: &TableInfo, name: &str, deferral: Deferral) -> Planned {
    let known = found.constraint(name)?;
    let after = fold::constraint::set_deferral(rule.catalog, &found.name, name, deferral)?;

    let say = |definition: &str| {
        let deferral = Checking::of(definition).deferral.unwrap_or(" NOT DEFERRABLE");
        found.name.alter(format!("ALTER CONSTRAINT {}{deferral}", quote(name)))
    };
    let step = found
        .ddl(
            format!("set the deferrability of constraint {name}"),
            Phase::Expand,
            say(&after),
            say(&known.definition),
        )
        .why("Only the catalog changes: the table is not scanned.")
        .holds_all(target_of(known), ACCESS_EXCLUSIVE);
    Ok(on(found, vec![step]).with_hazard(hazard!(CheckedAtOtherTime { constraint: name })))
}

/// Older servers enforce only foreign keys, or stop that, in place.
const ENFORCES_CHECKS_SINCE: u32 = 19;

/// As written, ENFORCED reads every row under its lock. So the constraint is added again as NOT VALID, and then validated online.
fn enforce(rule: &mut RuleContext<'_>, found: &TableInfo, name: &str, is_enforced: bool) -> Planned {
    let known = found.constraint(name)?;
    match known.kind {
        ConstraintKind::Check if rule.target.version < ENFORCES_CHECKS_SINCE => {
            return Err(refusal!(EnforcedCheck { name, version: ENFORCES_CHECKS_SINCE }));
        }
        ConstraintKind::Check | ConstraintKind::ForeignKey => {}
        _ => return Err(Unreadable),
    }
    let parent = target_of(known);
    let before = Checking::of(&known.definition);
    if before.is_enforced == is_enforced {
        return Ok(nothing(
            found,
            notice!(AlreadySet { name, state: if is_enforced { "enforced" } else { "not enforced" } }),
        ));
    }

    let enforced = format!("{}{}", before.bare, before.deferral.unwrap_or_default());
    let for_new_rows = added_again(found, name, &format!("{enforced} NOT VALID"));
    let stop = found.name.alter(format!("ALTER CONSTRAINT {} NOT ENFORCED", quote(name)));
    if !is_enforced {
        fold::constraint::set_enforced(rule.catalog, &found.name, name, false)?;
        let mut revert = vec![for_new_rows];
        revert.extend(before.is_valid.then(|| found.name.alter_part("VALIDATE CONSTRAINT", name)));
        let step = found
            .ddl(format!("stop enforcing constraint {name} of {found}"), Phase::Expand, stop, None)
            .reverted_by(one_by_one(revert))
            .holds_all(parent, ACCESS_EXCLUSIVE)
            .why("Relaxing a constraint does not scan the table.");
        let acts = ForeignKey::of(known).is_some_and(|key| key.has_actions());
        return Ok(on(found, vec![step])
            .with_hazards(acts.then(|| hazard!(KeyActionsStop { name })))
            .with_hazard(hazard!(ViolationsBlockRollback { name })));
    }

    if parent.is_some() && found.table.is_partitioned() {
        return Err(refusal!(ForeignKeyOverPartitions { table: found }));
    }
    let start = found
        .ddl(format!("enforce constraint {name} for new rows"), Phase::Validate, for_new_rows.clone(), stop)
        .holds_all(&parent, ACCESS_EXCLUSIVE)
        .with_precondition(add_constraint::holds(found, &as_new(rule, found, name, &enforced)?)?)
        .can_follow_release()
        .why("From this step on, the server checks new writes; it does not scan existing rows.");
    let validation = add_constraint::validation(found, name, &enforced).reverted_by(together(for_new_rows));
    fold::constraint::set_enforced(rule.catalog, &found.name, name, true)?;
    Ok(on(found, vec![start, validation])
        .touching(parent)
        .instead_of(ACCESS_EXCLUSIVE.scanning(found, found.rows))
        .with_hazard(hazard!(ViolationsFail { name })))
}

/// A constraint of the catalog, as if a statement added it.
fn as_new(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    name: &str,
    definition: &str,
) -> Result<NewConstraint, Refused> {
    if let Ok(sql::Statement::AlterTable(alter)) = sql::parse(&found.name.add_constraint(name, definition))
        && let [TableAction::AddConstraint(written)] = alter.actions.as_slice()
    {
        return new_constraint::read(rule.catalog, &found.name, &found.table, written);
    }
    Err(refusal!(UnreadableDefinition { what: name }))
}

/// One statement that drops a constraint and adds it with another definition. It keeps its comment.
fn added_again(found: &TableInfo, name: &str, definition: &str) -> String {
    let replace = found.name.alter(format!("DROP CONSTRAINT {0}, ADD CONSTRAINT {0} {definition}", quote(name)));
    let (table, name) = (literal(&found.sql()), literal(name));
    sync::do_block(&format!(
        "\nDECLARE\n  remark text := (SELECT pg_catalog.obj_description(oid, 'pg_constraint') FROM pg_catalog.pg_constraint\n    \
         WHERE conrelid = {table}::pg_catalog.regclass AND conname = {name});\nBEGIN\n  {replace};\n  \
         EXECUTE pg_catalog.format('COMMENT ON CONSTRAINT %I ON %s IS %L', {name}, {table}, remark);\nEND "
    ))
}
