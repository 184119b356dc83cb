//! What a plan says of each written statement.

use super::operation::waits_for_clients;
use super::replace_index::is_built_first;
use super::{Explained, Message, MessageKind, arrange, ended_access, precision};
use crate::draft::{Draft, Drafted, Drafts, Effect, add_missing};
use crate::script::ScriptStatement;
use crate::wording::{Hazard, Notice, hazard, notice};
use lockstep_core::step::Phase;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::token::beginning;
use lockstep_sql::{mysql, sqlite};

/// Explains the `written` statements by those that were planned in their place.
///
/// Applications learn the phase of the change, not of each statement, so a table or column that is only created after the first
/// switch is a hazard. So is one that gets its rights only then.
pub(super) fn explain(written: &[ScriptStatement], drafted: Drafted<'_>, steps: &[Draft]) -> Vec<Explained> {
    let first_switch = steps.iter().position(arrange::is_switch).unwrap_or(steps.len());
    let is_late = |at: usize| steps.iter().position(|draft| draft.statements.contains(&at)) > Some(first_switch);
    let (early, waiting) = steps.split_at(steps.iter().position(waits_for_clients).unwrap_or(steps.len()));
    let lines = Vec::from_iter(drafted.iter().map(|(statement, _)| &statement.line));
    let unchecked = Vec::from_iter(drafted.iter().filter_map(|(_, drafts)| table_without_check(drafts).cloned()));

    let mut parts: Vec<Option<Drafts>> = vec![None; written.len()];
    // A statement that has absorbed another also has its `allow` directives.
    let mut allowed = Vec::from_iter(written.iter().map(|statement| statement.allowed.clone()));
    let mut follow_ups = vec![Vec::new(); written.len()];
    for (at, (statement, mut drafts)) in drafted.into_iter().enumerate() {
        if drafts.makes_names && is_late(at) {
            drafts.warn(Hazard::AnnouncedTooEarly);
        }
        if let Some(created) = drafts.protects.filter(|created| is_late(at) && !is_late(*created)) {
            drafts.warn(hazard!(ProtectedLate { line: lines[created] }));
        }
        let foreign_key = drafts.steps.iter().filter(|draft| draft.key_rules.is_some()).find_map(Draft::made);
        let stays_until_finish = || waiting.iter().any(|drop| returning_key(drop, &drafts.steps).is_some());
        if let Some(key) =
            foreign_key.filter(|_| statement.is_of_upgrade() && is_late(at) && !stays_until_finish())
        {
            drafts.warn(hazard!(KeyComesLate { name: key.name }));
        }
        let is_own = |draft: &Draft| draft.statements.contains(&at);
        let is_in_finish = !early.iter().any(is_own) && waiting.iter().any(is_own);
        if statement.is_of_upgrade()
            && is_in_finish
            && drafts.subject().is_none_or(|table| !unchecked.contains(table))
        {
            add_missing(&mut drafts.hazards, new_checks(statement).map(|name| hazard!(CheckComesLate { name })));
        }
        let is_named = drafts.hazards.iter().any(|hazard| matches!(hazard, Hazard::AbsentMeanwhile { .. }));
        if statement.is_of_upgrade() && !is_named {
            let own = (0..steps.len()).filter(|position| steps[*position].statements.contains(&at));
            let absent = own.filter_map(|position| returning_key(&steps[position], &steps[position + 1..]));
            add_missing(&mut drafts.hazards, absent.map(|name| hazard!(KeyGap { name })));
        }
        if drafts.steps.iter().any(drops_unique_index_late) {
            drafts.warn(Hazard::UniqueUntilDropped);
        }
        if waiting.iter().any(is_own) {
            add_missing(&mut drafts.hazards, ended_access::until_finish(&drafts.steps));
        }
        if waiting.iter().any(|draft| is_own(draft) && draft.widens.is_some()) {
            precision::until_finish(&drafts.steps).for_each(|hazard| add_missing(&mut drafts.hazards, [hazard]));
        }
        drafts.hazards.retain(|hazard| match hazard {
            Hazard::UniqueGap { old, new } => !is_built_first(steps, old, new),
            Hazard::GoesWithOldTable { name, .. } => {
                !written[statement.position..].iter().any(|statement| drops(statement, name))
            }
            _ => true,
        });
        drafts.steps.clear();
        follow_ups[statement.absorbed.unwrap_or(statement.position)].append(&mut drafts.follow_ups);
        add_missing(&mut allowed[statement.position], statement.allowed.clone());
        match &mut parts[statement.position] {
            Some(earlier) => earlier.append(drafts),
            none => *none = Some(drafts),
        }
    }

    let superseded = || Drafts { notices: vec![Notice::Superseded], ..Drafts::default() };
    written
        .iter()
        .zip(parts)
        .zip(allowed)
        .zip(follow_ups)
        .map(|(((statement, drafts), allowed), follow_ups)| Explained {
            allowed,
            follow_ups,
            ..Explained::of(statement, drafts.unwrap_or_else(superseded))
        })
        .collect()
}

impl Explained {
    pub(crate) fn of(statement: &ScriptStatement, drafts: Drafts) -> Self {
        let Drafts { as_written, prevented, hazards, mut notices, follow_ups, touches, redefines, .. } = drafts;
        let is_recorded = statement.code.is_some() && !notices.contains(&Notice::ChangesNothing);
        notices.extend(is_recorded.then(|| notice!(Recorded { statement: beginning(&statement.sql) })));
        Self {
            line: statement.line.clone(),
            file: statement.line.file.as_deref().map(str::to_owned),
            sql: statement
                .job()
                .map_or_else(|| statement.sql.clone(), |(name, _)| format!("-- lockstep: job {name}")),
            is_job: statement.job().is_some(),
            messages: messages(&prevented, &hazards, &notices),
            as_written,
            prevented,
            hazards,
            allowed: statement.allowed.clone(),
            rows_estimate: None,
            notices,
            preamble: None,
            follow_ups,
            code: statement.code.clone(),
            tables: touches,
            redefines,
            directives: statement.directives.clone(),
            part: statement.part.clone(),
        }
    }
}

/// The table, if the statement drops one of its checks, and a hazard already says that it is missing for a while.
fn table_without_check(drafts: &Drafts) -> Option<&String> {
    let is_named = drafts.hazards.iter().any(|hazard| matches!(hazard, Hazard::AbsentMeanwhile { .. }));
    let drops_check = |draft: &Draft| {
        draft.key_rules.is_none()
            && matches!(&draft.effect, Some(Effect::Drops(object)) if object.kind == "constraint")
    };
    drafts.subject().filter(|_| is_named && drafts.steps.iter().any(drops_check))
}

/// The checks that a statement of MariaDB or MySQL adds, for messages.
fn new_checks(statement: &ScriptStatement) -> impl Iterator<Item = &str> {
    let clauses = match statement.mysql() {
        Some(mysql::Statement::AlterTable(alter)) => &alter.clauses[..],
        _ => &[],
    };
    clauses.iter().filter_map(|clause| match clause {
        Clause::AddCheck { name, is_enforced: true, .. } => {
            Some(if name.is_empty() { "the new check" } else { name })
        }
        _ => None,
    })
}

fn drops(statement: &ScriptStatement, name: &str) -> bool {
    matches!(statement.sqlite(), Some(sqlite::Statement::Drop(object)) if object.name.eq_ignore_ascii_case(name))
}

/// The name of the foreign key that a step drops, if one of the `later` steps adds the same key again.
fn returning_key<'a>(draft: &'a Draft, later: &[Draft]) -> Option<&'a String> {
    let (Some(Effect::Drops(key)), Some(old)) = (&draft.effect, &draft.key_rules) else { return None };
    let adds_it = |add: &Draft| {
        add.made().is_some_and(|made| made.table == key.table)
            && add.key_rules.as_ref().is_some_and(|new| new.rest == old.rest)
    };
    later.iter().any(adds_it).then_some(&key.name)
}

fn drops_unique_index_late(draft: &Draft) -> bool {
    draft.step.phase == Phase::Contract
        && draft.index.as_ref().is_some_and(|work| work.is_drop && work.is_unique && !work.is_redundant)
}

fn messages(prevented: &[Hazard], hazards: &[Hazard], notices: &[Notice]) -> Vec<Message> {
    let of_hazard = |kind| {
        move |hazard: &Hazard| Message {
            kind,
            code: hazard.code(),
            hazard_kind: (kind == MessageKind::Hazard).then(|| hazard.kind()),
            text: hazard.to_string(),
        }
    };
    let of_notice = |notice: &Notice| Message {
        kind: MessageKind::Note,
        code: notice.code(),
        hazard_kind: None,
        text: notice.to_string(),
    };
    let prevented = prevented.iter().map(of_hazard(MessageKind::Prevented));
    prevented
        .chain(hazards.iter().map(of_hazard(MessageKind::Hazard)))
        .chain(notices.iter().map(of_notice))
        .collect()
}
