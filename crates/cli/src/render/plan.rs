//! `change plan`: what would have happened, what happens instead, and why.

use super::look::{Look, Tone};
use super::text::{count, cut_lines, hanging, one_line};
use super::{impact, rehearsal, step, time};
use crate::engine_version;
use crate::view::{Basis, ClusterCheck, Conflict, Plan};
use lockstep_core::Step;
use lockstep_core::footprint::{Footprint, Object};
use lockstep_core::limits::{Limits, Table};
use lockstep_core::objects::listed;
use lockstep_core::step::Prediction;
use lockstep_core::usage::HazardKind;
use lockstep_planner::plan::SubscriberSql;
use lockstep_presentation::wording;
use lockstep_rollout::explanation::{Explained, Note, Stall};
use lockstep_rollout::risks::{Assessed, Standing};

/// How much of a plan is shown.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Detail {
    /// What decides whether to submit it.
    Short,
    /// Also what each step runs, its revert, and why.
    Statements,
}

/// The plan of one change: its verdict, what can go wrong, and its steps. With the statements, also what they would do without Lockstep.
pub(crate) fn plan(plan: &Plan, detail: Detail, look: Look) -> String {
    let change = &plan.planned.change;
    let engine = engine(plan);
    let mut parts = vec![format!("{} ({engine}, from {})", look.paint(Tone::Strong, &change.name), plan.file)];
    let conflicts = plan.cluster.iter().flat_map(|check| &check.conflict);
    parts.extend(conflicts.map(|other| look.paint(Tone::Care, &conflict(other))));
    parts.extend(verdict(plan, look));
    let unreached = plan.not_joined().iter().map(|warning| format!("a database has not joined: {warning}"));
    parts.extend(unreached.map(|text| look.paint(Tone::Care, &text)));
    parts.extend(rails(plan).map(|text| look.paint(Tone::Care, &text)));
    if !change.description.is_empty() {
        parts.push(change.description.clone());
    }
    let hazards = hazards(plan, detail, look);
    if !hazards.is_empty() {
        parts.push(format!("\n{}", look.paint(Tone::Strong, "Hazards:")));
        parts.extend(hazards);
    }
    if detail == Detail::Statements && !plan.planned.statements.is_empty() {
        parts.push(format!("\n{}", look.paint(Tone::Strong, "Run without Lockstep, it would do this:")));
        parts.extend(plan.planned.statements.iter().map(|statement| as_written(statement, look)));
        parts.push(format!("\n{}", look.paint(Tone::Strong, "Lockstep does this instead:")));
    }
    for (index, step) in change.steps.iter().enumerate() {
        let space = if detail == Detail::Statements || index == 0 { "\n" } else { "" };
        parts.push(format!("{space}{}", one_step(index + 1, step, plan.planned.notes.get(index), detail, look)));
    }
    let subscriber_sql = plan.planned.subscriber_sql.iter().filter(|_| detail == Detail::Statements);
    parts.extend(subscriber_sql.flat_map(|sql| for_subscribers(sql, look)));
    parts.push(String::new());
    parts.extend(remarks(plan, detail, look));
    parts.push(match &plan.cluster {
        Some(check) => fit(plan, check, look),
        None => look.paint(Tone::Faint, "checked without a cluster: engine and name may still be refused there"),
    });
    parts.join("\n")
}

/// The statements are not wrapped, so that they can be pasted.
fn for_subscribers(SubscriberSql { before, after, to_copy }: &SubscriberSql, look: Look) -> Vec<String> {
    let mut lines = vec![format!(
        "\n{}",
        look.paint(Tone::Strong, "For logical subscribers without an agent (docs/fleets/cdc.md):")
    )];
    for (when, statements) in [("before the first step", before), ("after the last step has arrived", after)] {
        lines.extend(statements.first().map(|_| look.paint(Tone::Faint, &format!("  -- {when}"))));
        lines.extend(statements.iter().map(|sql| format!("  {sql};")));
    }
    let warning = |table| {
        format!(
            "  -- {table} cannot be replicated through this change: unsubscribe from it first, and copy it again afterwards"
        )
    };
    lines.extend(to_copy.iter().map(|table| look.paint(Tone::Care, &warning(table))));
    lines
}

/// Whether both releases can run, what needs a decision, and how long it takes.
fn verdict(plan: &Plan, look: Look) -> [String; 2] {
    let risks =
        [(plan.hazards().count() + plan.reverts_by_hand.len(), "hazard"), (plan.approvals.len(), "approval")];
    let risks = Vec::from_iter(
        risks.iter().filter(|(number, _)| *number > 0).map(|(number, what)| count(*number as u64, what)),
    );
    let decisions = match risks.is_empty() {
        true => "no decision needed".to_owned(),
        false => look.paint(Tone::Care, &format!("to decide: {}", risks.join(", "))),
    };
    let steps = &plan.planned.change.steps;
    [
        overlap(plan, look),
        format!("{decisions}; {} ({})", count(steps.len() as u64, "step"), duration(steps, &plan.planned.notes)),
    ]
}

/// Whether both releases can run, and why not.
pub(super) fn overlap(plan: &Plan, look: Look) -> String {
    let cannot = |why: &str| look.paint(Tone::Bad, &format!("the old and the new release cannot both run: {why}"));
    match plan.has_gap() {
        true => cannot(&plan.gap_text()),
        false if plan.unannounced().next().is_some() => cannot("a test has failed, see below"),
        false if plan.planned.notes.is_empty() => {
            "its steps were written by hand, and are not analysed".to_owned()
        }
        false if plan.has_unproved_statement() => {
            look.paint(Tone::Care, "a statement that Lockstep cannot analyse may break the old or the new release")
        }
        false if plan.planned.change.has_file_as_written() => look.paint(
            Tone::Care,
            "a file runs as written; in a test with generated rows, the old release still works afterwards",
        ),
        false if plan.planned.change.steps.iter().any(|step| step.job.is_some()) => look
            .paint(Tone::Care, "both releases can use the schema, but the rows that jobs write are not checked"),
        false => look.paint(Tone::Good, "the old and the new release can both run"),
    }
}

/// How long steps take, apart from their waits. Steps that were written by hand have no notes.
pub(super) fn duration(steps: &[Step], notes: &[Note]) -> String {
    let heavy = steps.iter().enumerate().filter(|(_, step)| step.is_heavy);
    let rows = Vec::from_iter(heavy.map(|(at, _)| notes.get(at).and_then(|note| note.impact.rows_estimate)));
    match (rows.len(), rows.into_iter().sum::<Option<u64>>()) {
        (0, _) if steps.len() == 1 => "quick".to_owned(),
        (0, _) => "all quick".to_owned(),
        (heavy, Some(rows)) => format!("{heavy} may be slow, with {} to process", count(rows, "row")),
        (heavy, None) => format!("{heavy} may be slow"),
    }
}

/// The engine that a plan is for, with its version.
pub(super) fn engine(plan: &Plan) -> String {
    let engine = plan.planned.change.engine;
    plan.engine_version
        .map_or(engine.to_string(), |version| format!("{engine} {}", engine_version::shown(engine, version)))
}

fn as_written(statement: &Explained, look: Look) -> String {
    let place = look.paint(Tone::Faint, &format!("line {}", statement.line));
    let sql = hanging(&format!("  {place}: "), &one_line(&statement.sql), look.width);
    let (tone, effect) = effect(statement);
    format!("{sql}\n{}", look.paint(tone, &hanging("      ", &effect, look.width)))
}

/// A plan is read by people; `--output json` has the statements whole.
const STATEMENT_CHARS_MAX: usize = 500;

fn one_step(number: usize, step: &Step, note: Option<&Note>, detail: Detail, look: Look) -> String {
    let lines = note.map(|note| look.paint(Tone::Faint, &format!("  (for {})", lines(note)))).unwrap_or_default();
    let title = format!("{number}. {}: {}{lines}", step.phase, look.paint(Tone::Strong, &step.name));
    let (revert_tone, revert) = step::revert(step);
    let is_whole = detail == Detail::Statements;
    let mut facts = Vec::new();
    if is_whole {
        facts.push(("runs", Tone::Plain, cut_lines(&step::forward(step), STATEMENT_CHARS_MAX)));
        facts.push(("reverted by", revert_tone, cut_lines(&revert, STATEMENT_CHARS_MAX)));
        facts.push(("clients must", Tone::Plain, step::clients(step)));
    }
    if step.needs_approval {
        let reason = Some(&step.approval_reason).filter(|reason| !reason.is_empty());
        let reason = reason.map(|reason| format!(": {reason}")).unwrap_or_default();
        facts.push(("waits for", Tone::Care, format!("an operator's approval{reason}")));
    }
    if let Some(note) = note.filter(|note| is_whole || step.prediction.is_some() || has_long_lock(step, note)) {
        facts.push(("locks", Tone::Plain, impact::of_step(step, &note.impact)));
    }
    if let Some(Prediction { node, rows, log_bytes, disk_bytes }) = &step.prediction {
        let amounts = impact::amounts(*rows, *log_bytes, *disk_bytes);
        facts.push(("will take", Tone::Plain, format!("{amounts} (projected for {node})")));
    }
    if let Some(note) = note.filter(|_| is_whole) {
        facts.push(("why", Tone::Plain, note.why.clone()));
    }
    let facts = facts.iter().filter(|(_, _, value)| !value.is_empty()).map(|(label, tone, value)| {
        let label = look.paint(Tone::Faint, &format!("   {label:12}  "));
        let value: Vec<String> = value
            .lines()
            .enumerate()
            .map(|(index, line)| {
                let before = if index == 0 { label.as_str() } else { LABEL_BLANK };
                hanging(before, line, look.width)
            })
            .map(|line| if *tone == Tone::Plain { line } else { look.paint(*tone, &line) })
            .collect();
        value.join("\n")
    });
    std::iter::once(title).chain(facts).collect::<Vec<_>>().join("\n")
}

/// True when applications wait while the step goes through a table.
fn has_long_lock(step: &Step, note: &Note) -> bool {
    step.is_heavy && note.impact.locks.iter().any(|lock| lock.stall == Stall::Throughout)
}

fn lines(note: &Note) -> String {
    let lines: Vec<String> = note.lines().iter().map(ToString::to_string).collect();
    format!("{} {}", if lines.len() == 1 { "line" } else { "lines" }, lines.join(", "))
}

/// As wide as the label of a fact.
const LABEL_BLANK: &str = "                 ";

/// Effects on data come first. In short, there are no notes, and the first risk with a code stands for the others.
fn hazards(plan: &Plan, detail: Detail, look: Look) -> Vec<String> {
    let reverts = plan
        .reverts_by_hand
        .iter()
        .map(|revert| (&revert.line, format!("{REVERT_BY_HAND}: {}", one_line(&revert.sql))));
    let mut assessed = Vec::from_iter(&plan.assessed);
    assessed.sort_by_key(|one| one.kind);
    let mut shown: Vec<(&Assessed, String, usize)> = Vec::new();
    for hazard in assessed {
        let remark = match &hazard.standing {
            Standing::Open { evidence } => evidence.clone(),
            Standing::Accepted => "accepted".to_owned(),
            Standing::Noted if detail == Detail::Statements => "a note".to_owned(),
            Standing::Noted | Standing::RuledOut => continue,
        };
        let can_be_counted = detail == Detail::Short && hazard.kind == HazardKind::Risk;
        match shown.iter_mut().find(|(first, ..)| can_be_counted && first.code == hazard.code) {
            Some((.., more)) => *more += 1,
            None => shown.push((hazard, remark, 0)),
        }
    }
    let hazards = shown.into_iter().map(|(hazard, remark, more)| {
        let remarks = [remark, if more > 0 { format!("and {more} more of this kind") } else { String::new() }];
        let remarks = remarks.iter().filter(|remark| !remark.is_empty()).map(|remark| format!(" ({remark})"));
        (&hazard.line, format!("{}{}", hazard.text, String::from_iter(remarks)))
    });
    reverts
        .chain(hazards)
        .map(|(line, hazard)| look.paint(Tone::Care, &hanging(&format!("  line {line}: "), &hazard, look.width)))
        .collect()
}

pub(super) const REVERT_BY_HAND: &str =
    "a failure or a rollback runs this revert, which Lockstep has not analysed";

/// What a statement would have done without Lockstep.
pub(super) fn effect(statement: &Explained) -> (Tone, String) {
    let (tone, locks) = impact::as_written(statement.as_written.as_ref());
    let prevented = statement.prevented.iter().cloned();
    (tone, std::iter::once(locks).chain(prevented).collect::<Vec<_>>().join("; "))
}

/// What another change of the same objects means for a plan.
pub(super) fn conflict(Conflict { change, object, gives_way, .. }: &Conflict) -> String {
    match gives_way {
        true => {
            format!("the hidden copy that change {change} keeps is dropped first, because both touch {object}")
        }
        false => format!("cannot be submitted yet: change {change} also touches {object}"),
    }
}

fn remarks(plan: &Plan, detail: Detail, look: Look) -> Vec<String> {
    let left_out = plan.planned.left_out.iter();
    let mut remarks: Vec<String> = left_out
        .map(|left| format!("not run: line {}, `{}`: {}", left.line, one_line(&left.sql), left.why))
        .collect();
    remarks.extend(plan.notices());
    remarks.extend(plan.planned.remarks.iter().cloned());
    remarks.extend(basis(&plan.basis));
    remarks.extend(rehearsal::lines(plan, detail, look));
    remarks.extend(limits(&plan.planned.change.limits));
    let is_long = |step: &Step| {
        let is_cut =
            |text: &str| cut_lines(text, STATEMENT_CHARS_MAX) != text.lines().collect::<Vec<_>>().join("\n");
        is_cut(&step::forward(step)) || is_cut(&step::revert(step).1)
    };
    if plan.planned.change.keeps_old_form() {
        let kept =
            plan.planned.change.retention_ms.map_or_else(|| "the retention time".to_owned(), time::duration);
        remarks
            .push(format!("once clients stop using the old column or table, it is kept for {kept} (--retention)"));
    }
    if detail == Detail::Short {
        remarks.push("-v shows what each step runs, its locks and its revert".to_owned());
    } else {
        let deadline = time::duration(plan.planned.change.block_deadline_ms);
        remarks.push(format!(
            "each step waits for every node and every client, and counts as BLOCKED after {deadline}"
        ));
        if plan.planned.change.steps.iter().any(is_long) {
            remarks.push("long statements are cut; --output json shows them whole".to_owned());
        }
        remarks.push(footprint(plan.planned.change.footprint.as_ref()));
        if let Some(first) = plan.planned.change.steps.iter().position(|step| step.is_housekeeping) {
            remarks.push(format!(
                "the change is complete after step {first}; later steps drop hidden columns and tables, after the retention time"
            ));
        }
    }
    if !plan.irreversible.is_empty() {
        remarks.push(look.paint(Tone::Bad, &format!("irreversible once begun: {}", plan.irreversible.join(", "))));
    }
    remarks
}

/// Limits of its own.
pub(super) fn limits(limits: &Limits) -> Vec<String> {
    let of = |what: &str, table: &Table| {
        let shown: Vec<String> =
            table.iter().map(|(kind, value)| format!("{kind} {}", kind.write(*value))).collect();
        (!shown.is_empty()).then(|| format!("{what}: {}", shown.join(", ")))
    };
    let throttle = of("pauses at its own limits", &limits.throttle);
    let thresholds = of("is reverted on every node at its own thresholds", &limits.thresholds);
    throttle.into_iter().chain(thresholds).collect()
}

/// Other changes wait for this one, or this one for them, only if they have one of these objects in common.
fn footprint(footprint: Option<&Footprint>) -> String {
    let Some(footprint) = footprint else {
        return "this change blocks all others, because its tables are not known; list them with `-- lockstep: touches NAME, NAME`"
            .to_owned();
    };
    let list = |objects: Vec<&Object>| {
        // The name of an index is one of its own, and shown with the index.
        let shown: Vec<String> =
            objects.into_iter().filter(|object| object.kind != "name").map(ToString::to_string).collect();
        if shown.is_empty() { "nothing".to_owned() } else { shown.join(", ") }
    };
    format!("writes {}; depends on {}", list(footprint.written().collect()), list(footprint.read().collect()))
}

/// The warning about a Rails application that is not set up for changes.
pub(super) fn rails(plan: &Plan) -> Option<String> {
    let tables = Some(&plan.cluster.as_ref()?.rails_selects_all).filter(|tables| !tables.is_empty())?;
    Some(format!(
        "a Rails application reads {} with `SELECT *`, so its requests can fail or write wrong values during this change: \
         first deploy the settings in docs/ship/rails.md",
        listed(tables)
    ))
}

/// What was known of the database.
pub(super) fn basis(basis: &Basis) -> Option<String> {
    match basis {
        Basis::ByHand => None,
        Basis::Nothing => {
            Some("planned without a database: tables may have any size, and any client may use them".to_owned())
        }
        Basis::SchemaFile { file } => {
            Some(format!("planned against the schema in {file}, whatever the sizes of its tables"))
        }
        Basis::Branch { base } => {
            Some(format!("planned against the schema of {base}. {}", wording::ONLY_NODES_KNOW))
        }
        Basis::Database { node, version, is_complete: true } => {
            Some(format!("planned against the database of {node} at version {version}; row counts are estimates"))
        }
        Basis::Database { node, version, is_complete: false } => Some(format!(
            "planned against the database of {node} at version {version}, without the effects of unfinished changes"
        )),
    }
}

fn fit(plan: &Plan, check: &ClusterCheck, look: Look) -> String {
    let change = &plan.planned.change;
    if !check.is_engine_right {
        let text = format!(
            "does not fit: it is written for {}, and cluster {} has {} databases",
            change.engine, check.cluster_id, check.engine
        );
        return look.paint(Tone::Bad, &text);
    }
    if !check.is_name_free {
        let text = format!("does not fit: the name {} is taken in cluster {}", change.name, check.cluster_id);
        return look.paint(Tone::Bad, &text);
    }
    if check.conflict.is_some() {
        return look.paint(Tone::Care, "this plan may differ once the other change has ended");
    }
    let behind = match &check.queued_behind[..] {
        [] => "it would wait for no other change".to_owned(),
        changes => format!("it would start after {}", changes.join(", ")),
    };
    let fits = look.paint(Tone::Good, &format!("fits cluster {}; {behind}", check.cluster_id));
    if check.waits_for.is_empty() {
        return fits;
    }
    let clients = hanging("its last steps would wait for: ", &check.waits_for.join(", "), look.width);
    format!("{}\n{fits}", look.paint(Tone::Care, &clients))
}
