//! The hazards of an upgrade, as a list of things to decide.
//!
//! The consequences of a statement stand together. Statements with the same consequences share an item, and so do all statements of a
//! risk that cuts across items, such as a prepared `SELECT *`.

use super::look::{Look, Tone};
use super::text::{count, hanging, one_line};
use crate::view::{Risk, Upgrade};
use lockstep_core::text::cut;
use lockstep_core::usage::HazardKind;
use lockstep_proto::view::Occurrence;
use std::collections::BTreeSet;

/// Of one risk. An effect on data names all its objects.
const OBJECTS_MAX: usize = 4;

/// Of the statement in an item's title.
const STATEMENT_CHARS_MAX: usize = 94;

const INDENT: &str = "       ";

/// The codes of effects that no rollback undoes.
const PERMANENT: [&str; 9] = [
    "rows_lost",
    "values_lost",
    "rows_deleted_early",
    "rows_deleted_late",
    "writes_after_copy_lost",
    "irreversible",
    "copy_is_irreversible",
    "as_written",
    "job",
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Standing {
    Open,
    /// By a flag or by the project.
    Allowed,
    AcceptedInFile,
    AfterDeployment,
}

/// The worst first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Harm {
    Permanent,
    ToData,
    ToRequests,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct Hazard<'a> {
    risk: &'a Risk,
    standing: Standing,
}

impl<'a> Hazard<'a> {
    fn harm(self) -> Harm {
        match self.risk.kind {
            HazardKind::Effect if PERMANENT.contains(&self.risk.code.as_str()) => Harm::Permanent,
            HazardKind::Effect => Harm::ToData,
            HazardKind::Risk | HazardKind::Note => Harm::ToRequests,
        }
    }

    fn places(self) -> Vec<&'a str> {
        let mut seen = BTreeSet::new();
        let places = self.risk.occurrences.iter().map(|occurrence| occurrence.place.as_str());
        places.filter(|place| seen.insert(*place)).collect()
    }
}

/// Some statements, and their hazards in the order of their harm.
struct Item<'a> {
    places: Vec<&'a str>,
    hazards: Vec<Hazard<'a>>,
}

/// All effects on data, and the risks that nobody has accepted.
pub(super) struct Hazards<'a> {
    upgrade: &'a Upgrade,
    decisions: Vec<Item<'a>>,
    others: Vec<Item<'a>>,
}

impl<'a> Hazards<'a> {
    /// `allowed` are the codes that flags or the project accept.
    pub(super) fn of(upgrade: &'a Upgrade, allowed: &[String]) -> Self {
        let decisions = upgrade.decisions.iter().map(|risk| Hazard {
            risk,
            standing: if allowed.contains(&risk.code) { Standing::Allowed } else { Standing::Open },
        });
        let accepted = upgrade.accepted.iter().map(|risk| Hazard { risk, standing: Standing::AcceptedInFile });
        let later = upgrade.later_hazards.iter().map(|risk| Hazard { risk, standing: Standing::AfterDeployment });
        let mut hazards = Vec::from_iter(decisions.chain(accepted).chain(later));
        hazards.sort_by_key(|hazard| hazard.harm());
        let (effects, mut risks): (Vec<_>, Vec<_>) =
            hazards.into_iter().partition(|hazard| hazard.risk.kind == HazardKind::Effect);
        risks.retain(|hazard| hazard.standing != Standing::AcceptedInFile && !allowed.contains(&hazard.risk.code));

        let mut items = by_statement(&effects);
        risks.sort_by_key(|hazard| hazard.places().len());
        for hazard in risks {
            let places = hazard.places();
            match items.iter_mut().find(|item| places.iter().all(|place| item.places.contains(place))) {
                Some(item) => item.hazards.push(hazard),
                None => items.push(Item { places, hazards: vec![hazard] }),
            }
        }
        let is_open = |item: &Item<'_>| item.hazards.iter().any(|hazard| hazard.standing == Standing::Open);
        let (decisions, others) = items.into_iter().partition(is_open);
        Self { upgrade, decisions, others }
    }

    /// How many items are numbered.
    pub(super) fn decision_count(&self) -> usize {
        self.decisions.len()
    }

    pub(super) fn lines(&self, look: Look) -> Vec<String> {
        let (mut lines, mut shown_evidence) = (Vec::new(), BTreeSet::new());
        let sections = [("To decide:", &self.decisions, true), ("Other consequences:", &self.others, false)];
        for (heading, items, is_numbered) in sections {
            lines.extend(items.first().map(|_| look.paint(Tone::Strong, heading)));
            for (index, item) in items.iter().enumerate() {
                let bullet = if is_numbered { format!("{:3}. ", index + 1) } else { "   - ".to_owned() };
                let (title, place) = self.title(item);
                lines.push(hanging(&bullet, &title, look.width));
                lines.extend(
                    place.map(|place| look.paint(Tone::Faint, &hanging(&INDENT[2..], &place, look.width))),
                );
                for hazard in &item.hazards {
                    lines.extend(paragraphs(*hazard, &item.places, &mut shown_evidence, look));
                }
            }
        }
        lines
    }

    /// The item's first statement, and where it is. The place of an approval is a step.
    fn title(&self, item: &Item<'_>) -> (String, Option<String>) {
        let (place, code) = (item.places[0], &item.hazards[0].risk.code);
        let statements = self.upgrade.plan.planned.statements.iter();
        let statement = statements
            .filter(|statement| statement.line.place() == place)
            .min_by_key(|statement| statement.messages.iter().all(|message| message.code != *code));
        let others = |noun| match item.places.len() - 1 {
            0 => String::new(),
            more => format!(", and {}", count(more as u64, noun)),
        };
        let Some(statement) = statement else { return (format!("{place}{}", others("other step")), None) };
        let sql = one_line(&statement.sql);
        let title = cut(sql.trim_start_matches("-- lockstep: "), STATEMENT_CHARS_MAX);
        (title, Some(format!("at {place}{}", others("other statement"))))
    }
}

/// One item for all statements that have the same `effects`.
fn by_statement<'a>(effects: &[Hazard<'a>]) -> Vec<Item<'a>> {
    let places = Vec::from_iter(effects.iter().map(|hazard| hazard.places()));
    let (mut items, mut seen) = (Vec::<Item<'a>>::new(), BTreeSet::new());
    for &place in places.iter().flatten().filter(|place| seen.insert(**place)) {
        let own = effects.iter().zip(&places).filter(|(_, places)| places.contains(&place));
        let hazards = Vec::from_iter(own.map(|(hazard, _)| *hazard));
        match items.iter_mut().find(|item| item.hazards == hazards) {
            Some(item) => item.places.push(place),
            None => items.push(Item { places: vec![place], hazards }),
        }
    }
    items
}

/// The hazard's heading, or else each of its sentences; then its objects. Evidence stands only below its first hazard.
fn paragraphs(
    Hazard { risk, standing }: Hazard<'_>,
    places: &[&str],
    shown_evidence: &mut BTreeSet<String>,
    look: Look,
) -> Vec<String> {
    let own = risk.occurrences.iter().filter(|occurrence| places.contains(&occurrence.place.as_str()));
    let risk = &Risk { occurrences: own.cloned().collect(), ..risk.clone() };
    let objects_max = if risk.kind == HazardKind::Effect { usize::MAX } else { OBJECTS_MAX };
    let objects = distinct(risk.occurrences.iter().filter_map(|one| object(risk, one)), objects_max).join("; ");
    let paragraphs = if risk.heading.is_empty() {
        let sentences = distinct(risk.occurrences.iter().map(|occurrence| occurrence.text.clone()), objects_max);
        let is_in_title = matches!(places, [place] if place.ends_with(&objects));
        let affected = (!objects.is_empty() && !is_in_title).then(|| format!("affects {objects}"));
        Vec::from_iter(bulleted(sentences).into_iter().chain(affected))
    } else {
        vec![risk.heading.clone(), objects]
    };
    let evidence = risk.occurrences.iter().map(|occurrence| occurrence.evidence.clone());
    let evidence = distinct(evidence.filter(|evidence| shown_evidence.insert(evidence.clone())), OBJECTS_MAX);

    let code = look.paint(Tone::Care, &risk.code);
    let mark = match standing {
        Standing::Open => "",
        Standing::Allowed => " (allowed)",
        Standing::AcceptedInFile => " (accepted in its file)",
        Standing::AfterDeployment => " (after the deployment)",
    };
    let paragraph = |(number, text): (usize, String)| match number {
        0 => hanging(INDENT, format!("{code}{mark}: {}", one_line(&text)).trim_end(), look.width)
            .replacen("  ", "", 1),
        _ => hanging(INDENT, &one_line(&text), look.width),
    };
    paragraphs.into_iter().chain(evidence).enumerate().map(paragraph).collect()
}

/// Several sentences become a list, which starts below the code.
fn bulleted(sentences: Vec<String>) -> Vec<String> {
    if sentences.len() < 2 {
        return sentences;
    }
    [String::new()].into_iter().chain(sentences.iter().map(|sentence| format!("- {sentence}"))).collect()
}

/// With its size, for an effect on data. `None` if that would only repeat the sentence.
fn object(risk: &Risk, Occurrence { object, text, rows_estimate, .. }: &Occurrence) -> Option<String> {
    match rows_estimate.filter(|rows| *rows > 0 && risk.kind == HazardKind::Effect && !object.is_empty()) {
        Some(rows) => Some(format!("{object} (table size: ~{})", count(rows, "row"))),
        None => (!risk.heading.is_empty() || !text.contains(object)).then(|| object.clone()),
    }
}

/// The first texts that differ and are not empty, and how many more there are.
fn distinct(texts: impl Iterator<Item = String>, count_max: usize) -> Vec<String> {
    let mut seen = BTreeSet::from([String::new()]);
    let mut texts = Vec::from_iter(texts.filter(|text| seen.insert(text.clone())));
    let left_out = texts.len().saturating_sub(count_max);
    texts.truncate(count_max);
    texts.extend((left_out > 0).then(|| format!("and {left_out} more")));
    texts
}
