//! Forms of ALTER TABLE that concern the table as a whole, or something of it that is no column.

use crate::catalog::table::{Identity, REPLICA_IDENTITY, ROW_SECURITY};
use crate::catalog::trigger::State;
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::{refused, undo_log};
use sqlparser::ast::{AlterTableOperation, ReplicaIdentity};

pub(crate) fn plan(rule: &mut Rule<'_>, found: &Found, operation: &AlterTableOperation) -> Planned {
    let one_step = |what: &str, forward: String, revert: Option<Vec<String>>, why: &str| {
        Ok(on(found, vec![found.ddl(format!("{what} of {found}"), Phase::Expand, forward, revert).why(why)]))
    };
    match operation {
        AlterTableOperation::RenameConstraint { old_name, new_name } => {
            let (from, to) = (name::meant(old_name), name::meant(new_name));
            let constraints = &mut rule.table_mut(found).constraints;
            if let Some(constraint) = constraints.remove(&from) {
                constraints.insert(to.clone(), constraint);
            }
            let (forward, revert) =
                (found.name.rename_constraint(&from, &to), found.name.rename_constraint(&to, &from));
            let why = "Only ON CONFLICT ON CONSTRAINT says a constraint's name.";
            one_step(&format!("name {to}"), forward, Some(vec![revert]), why)
                .map(|drafts: Drafts| drafts.can_follow_release_if(true))
        }
        AlterTableOperation::EnableTrigger { name } => Ok(trigger_state(rule, found, name, State::Enabled)),
        AlterTableOperation::DisableTrigger { name } => Ok(trigger_state(rule, found, name, State::Disabled)),
        AlterTableOperation::EnableAlwaysTrigger { name } => Ok(trigger_state(rule, found, name, State::Always)),
        AlterTableOperation::EnableReplicaTrigger { name } => Ok(trigger_state(rule, found, name, State::Replica)),
        AlterTableOperation::EnableRowLevelSecurity
        | AlterTableOperation::DisableRowLevelSecurity
        | AlterTableOperation::ForceRowLevelSecurity
        | AlterTableOperation::NoForceRowLevelSecurity => Ok(row_security(rule, found, operation)),
        AlterTableOperation::OwnerTo { .. } => {
            let revert = match rule.statement.revert_or(Refused::UnknownOwner) {
                Err(_) if found.is_new => Some(vec![found.name.alter("OWNER TO CURRENT_USER")]),
                revert => revert?,
            };
            one_step("owner", found.name.alter(operation), revert, "The server notes it in its catalog.")
        }
        AlterTableOperation::SetOptionsParens { .. } => Ok(settings(rule, found, &operation.to_string())),
        AlterTableOperation::ReplicaIdentity { identity } => {
            let known = match identity {
                ReplicaIdentity::Default => None,
                ReplicaIdentity::Full => Some("full".to_owned()),
                ReplicaIdentity::Nothing => Some("nothing".to_owned()),
                ReplicaIdentity::Index(index) => Some(format!("index {}", name::meant(index))),
            };
            let options = &mut rule.table_mut(found).options;
            options.remove(REPLICA_IDENTITY);
            options.extend(known.map(|known| (REPLICA_IDENTITY.to_owned(), known)));
            let before = match Options::of(&found.table).replica_identity {
                Identity::Default => "DEFAULT".to_owned(),
                Identity::Full => "FULL".to_owned(),
                Identity::Nothing => "NOTHING".to_owned(),
                Identity::Index(index) => format!("USING INDEX {}", q(index)),
            };
            let revert = rule
                .statement
                .directed_revert()
                .or(Some(vec![found.name.alter(format!("REPLICA IDENTITY {before}"))]));
            let why =
                "It counts for what is written to the log from here on; subscribers must be able to read it.";
            one_step("replica identity", found.name.alter(operation), revert, why)
        }
        _ => refused::without_rule(rule),
    }
}

/// ENABLE and DISABLE TRIGGER.
fn trigger_state(rule: &mut Rule<'_>, found: &Found, written: &Ident, after: State) -> Drafts {
    let (trigger, table) = (name::meant(written), found.name.key());
    let before = match rule.table_mut(found).triggers.get_mut(&trigger) {
        Some(definition) => {
            let (_, before) = State::split(definition);
            *definition = after.mark(definition);
            before
        }
        // ALL and USER.
        None if after == State::Enabled => State::Disabled,
        None => State::Enabled,
    };
    let say = |state: State| found.name.alter(format!("{} TRIGGER {written}", state.keywords()));
    let step = step(format!("trigger {written} of {found}"), Phase::Expand, say(after), say(before))
        .holds(found, SHARE_ROW_EXCLUSIVE)
        .why("The server notes it in its catalog.");
    let step = match after {
        State::Enabled => step.makes("trigger", &trigger, Some(&table)),
        State::Disabled => step.drops_object("trigger", &trigger, Some(&table)),
        State::Always | State::Replica => step,
    };
    on(found, vec![step])
}

fn row_security(rule: &mut Rule<'_>, found: &Found, operation: &AlterTableOperation) -> Drafts {
    use AlterTableOperation::{DisableRowLevelSecurity, EnableRowLevelSecurity, ForceRowLevelSecurity};
    let (word, opposite, option) = match operation {
        EnableRowLevelSecurity => ("ENABLE", "DISABLE", Some("enabled")),
        DisableRowLevelSecurity => ("DISABLE", "ENABLE", None),
        ForceRowLevelSecurity => ("FORCE", "NO FORCE", Some("forced")),
        _ => ("NO FORCE", "FORCE", Some("enabled")),
    };
    let is_known = rule.catalog.is_complete;
    let options = &mut rule.table_mut(found).options;
    let is_so_already = match options.get(ROW_SECURITY) {
        Some(before) => word == "ENABLE" || option == Some(before),
        None => word == "DISABLE" && is_known,
    };
    // A rollback must not lift a protection that the change did not bring.
    let opposite = if is_so_already { word } else { opposite };
    match option {
        _ if is_so_already => None,
        Some(option) => options.insert(ROW_SECURITY.to_owned(), option.to_owned()),
        None => options.remove(ROW_SECURITY),
    };
    let say = |word: &str| found.name.alter(format!("{word} ROW LEVEL SECURITY"));
    let phase = if found.is_new { Phase::Expand } else { Phase::Contract };
    let name = format!("row security of {found}");
    let change = found
        .ddl(&name, phase, say(word), say(opposite))
        .why("From here on the policies decide which rows a client sees.");
    let notify = (!found.is_new).then(|| switch(Phase::SwitchReads, format!("see only allowed rows of {found}")));
    on(found, notify.into_iter().chain([change]).collect())
}

/// `SET (...)` and `RESET (...)`.
pub(crate) fn settings(rule: &mut Rule<'_>, found: &Found, change: &str) -> Drafts {
    let (forward, revert) = undo_log::settings(rule, &format!("ALTER TABLE {}", found.sql()), &found.name, change);
    let step =
        step(format!("settings of {found}"), Phase::Expand, forward, revert).holds(found, SHARE_UPDATE_EXCLUSIVE);
    on(found, vec![step.why("It counts for rows that are written from here on.")])
}
