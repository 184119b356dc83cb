//! The hazards of an upgrade, as a list of things to decide.
//!
//! A statement appears once, with all its consequences, and statements with the same consequences share an item. Only the risks that
//! depend on the application's queries, such as a prepared `SELECT *`, cut across statements: they are one item.

use super::Detail;
use super::look::{Look, Tone};
use super::text::{brief, count, hanging, one_line};
use crate::view::{Plan, Risk, Upgrade};
use lockstep_core::text::cut;
use lockstep_core::usage::HazardKind;
use lockstep_planner::{APPROVAL, script};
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

/// The code of the note on a statement that stands for all statements of a table rebuild.
const BEGINS_REBUILD: &str = "taken_together";

#[derive(Clone, Copy, PartialEq, Eq)]
enum Standing {
    Open,
    /// By a flag or by the project.
    Allowed,
    AcceptedInFile,
    AfterDeployment,
}

/// In the order in which they are shown.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Section {
    ToDecide,
    Accepted,
    Later,
}

impl Standing {
    fn section(self) -> Section {
        match self {
            Self::Open => Section::ToDecide,
            Self::Allowed | Self::AcceptedInFile => Section::Accepted,
            Self::AfterDeployment => Section::Later,
        }
    }

    /// What the heading of `section` does not say about it.
    fn mark(self, section: Section) -> &'static str {
        match self {
            Self::AcceptedInFile => " (accepted in its file)",
            Self::Allowed if section != Section::Accepted => " (already accepted)",
            Self::AfterDeployment if section != Section::Later => " (once the old release has stopped)",
            _ => "",
        }
    }
}

/// The worst first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Harm {
    Permanent,
    ToData,
    ToRequests,
}

struct Hazard {
    risk: Risk,
    standing: Standing,
}

impl Hazard {
    fn harm(&self) -> Harm {
        match self.risk.kind {
            HazardKind::Effect if PERMANENT.contains(&self.risk.code.as_str()) => Harm::Permanent,
            HazardKind::Effect => Harm::ToData,
            HazardKind::Risk | HazardKind::Note => Harm::ToRequests,
        }
    }

    fn is_at(&self, place: &str) -> bool {
        self.risk.occurrences.iter().any(|occurrence| occurrence.place == place)
    }

    fn only_at(&self, places: &[String]) -> Self {
        let own = self.risk.occurrences.iter().filter(|occurrence| places.contains(&occurrence.place));
        Self { risk: Risk { occurrences: own.cloned().collect(), ..self.risk.clone() }, standing: self.standing }
    }
}

/// Without repetitions.
fn places(hazards: &[Hazard]) -> Vec<String> {
    let occurrences = hazards.iter().flat_map(|hazard| &hazard.risk.occurrences);
    distinct(occurrences.map(|occurrence| occurrence.place.clone()), usize::MAX)
}

struct Item {
    title: String,
    origin: Option<String>,
    /// In the order of their harm.
    hazards: Vec<Hazard>,
}

impl Item {
    /// Titled by the first statement.
    fn of_statements(plan: &Plan, places: &[String], hazards: Vec<Hazard>) -> Self {
        let (place, others) = (&places[0], others(places));
        let statement = (plan.planned.statements.iter())
            .filter(|statement| statement.line.place() == *place)
            .min_by_key(|statement| statement.messages.iter().all(|one| one.code != hazards[0].risk.code));
        let Some(statement) = statement else {
            return Self { title: format!("{place}{others}"), origin: None, hazards };
        };
        let is_rebuild = statement.messages.iter().any(|message| message.code == BEGINS_REBUILD);
        let sql = match one_line(&script::without_comments(plan.planned.change.engine, &statement.sql)) {
            sql if sql.is_empty() => one_line(statement.sql.trim_start_matches("-- lockstep: ")),
            sql if is_rebuild => format!("the table rebuild that begins with {sql}"),
            sql => sql,
        };
        Self { title: cut(&sql, STATEMENT_CHARS_MAX), origin: Some(format!("at {place}{others}")), hazards }
    }

    fn of_queries(hazards: Vec<Hazard>) -> Self {
        let places = places(&hazards);
        let origin = Some(format!("because of {}{}", places[0], others(&places)));
        Self { title: "queries that can break, if your application has them".to_owned(), origin, hazards }
    }

    fn section(&self) -> Option<Section> {
        self.hazards.iter().map(|hazard| hazard.standing.section()).min()
    }
}

fn others(places: &[String]) -> String {
    match places.len() - 1 {
        0 => String::new(),
        more => format!(", and {}", count(more as u64, "other statement")),
    }
}

/// All effects on data, and the risks that nobody has accepted.
pub(super) struct Hazards(Vec<Item>);

impl Hazards {
    /// `allowed` are the codes that flags or the project accept.
    pub(super) fn of(upgrade: &Upgrade, allowed: &[String]) -> Self {
        let plan = &upgrade.plan;
        let decisions = upgrade.decisions.iter().map(|risk| match allowed.contains(&risk.code) {
            true => (risk, Standing::Allowed),
            false => (risk, Standing::Open),
        });
        let accepted = upgrade.accepted.iter().map(|risk| (risk, Standing::AcceptedInFile));
        let later = upgrade.later_hazards.iter().map(|risk| (risk, Standing::AfterDeployment));
        let shown = decisions.chain(accepted).chain(later).filter(|(risk, standing)| {
            risk.kind == HazardKind::Effect
                || !(*standing == Standing::AcceptedInFile || allowed.contains(&risk.code))
        });
        let mut hazards =
            Vec::from_iter(shown.map(|(risk, standing)| Hazard { risk: at_statements(plan, risk), standing }));
        hazards.sort_by_key(Hazard::harm);

        let is_about_queries = |hazard: &Hazard| {
            plan.assessed.iter().any(|one| one.code == hazard.risk.code && one.depends_on_driver)
                && places(std::slice::from_ref(hazard)).len() > 1
        };
        let (of_queries, of_statements): (Vec<_>, Vec<_>) = hazards.into_iter().partition(is_about_queries);
        let mut items = by_statement(plan, &of_statements);
        let (open, later): (Vec<_>, Vec<_>) =
            of_queries.into_iter().partition(|hazard| hazard.standing == Standing::Open);
        items.extend([open, later].into_iter().filter(|hazards| !hazards.is_empty()).map(Item::of_queries));
        Self(items)
    }

    fn items(&self, section: Section) -> impl Iterator<Item = &Item> {
        self.0.iter().filter(move |item| item.section() == Some(section))
    }

    /// How many items are numbered.
    pub(super) fn decision_count(&self) -> usize {
        self.items(Section::ToDecide).count()
    }

    pub(super) fn lines(&self, detail: Detail, look: Look) -> Vec<String> {
        let (mut lines, mut shown_evidence) = (Vec::new(), BTreeSet::new());
        for (section, heading) in [
            (Section::ToDecide, "To decide:"),
            (Section::Accepted, "Already accepted:"),
            (Section::Later, "Later, once the old release has stopped (nothing to decide now):"),
        ] {
            for (index, item) in self.items(section).enumerate() {
                lines.extend((index == 0).then(|| look.paint(Tone::Strong, heading)));
                let bullet =
                    if section == Section::ToDecide { format!("{:3}. ", index + 1) } else { "   - ".to_owned() };
                lines.push(hanging(&bullet, &item.title, look.width));
                let origin = item.origin.iter().map(|origin| hanging(&INDENT[2..], origin, look.width));
                lines.extend(origin.map(|origin| look.paint(Tone::Faint, &origin)));
                for hazard in &item.hazards {
                    lines.extend(paragraphs(hazard, section, &mut shown_evidence, detail, look));
                }
            }
        }
        lines
    }
}

/// An approval is of a step. It is shown with that step's statement.
fn at_statements(plan: &Plan, risk: &Risk) -> Risk {
    let mut risk = risk.clone();
    for occurrence in risk.occurrences.iter_mut().filter(|_| risk.code == APPROVAL) {
        let name = std::mem::take(&mut occurrence.object);
        let mut steps = plan.planned.change.steps.iter().zip(&plan.planned.notes);
        let lines = steps.find(|(step, _)| step.name == name).map(|(_, note)| note.lines());
        if let Some(line) = lines.iter().flatten().next() {
            occurrence.place = line.place();
        }
    }
    risk
}

/// One item for all statements that have the same `hazards`.
fn by_statement(plan: &Plan, hazards: &[Hazard]) -> Vec<Item> {
    let mut groups: Vec<(Vec<usize>, Vec<String>)> = Vec::new();
    for place in places(hazards) {
        let own = Vec::from_iter((0..hazards.len()).filter(|index| hazards[*index].is_at(&place)));
        match groups.iter_mut().find(|(indexes, _)| *indexes == own) {
            Some((_, places)) => places.push(place),
            None => groups.push((own, vec![place])),
        }
    }
    let item = |(indexes, places): &(Vec<usize>, Vec<String>)| {
        Item::of_statements(plan, places, indexes.iter().map(|index| hazards[*index].only_at(places)).collect())
    };
    groups.iter().map(item).collect()
}

/// The hazard's heading, or else each of its sentences; then its objects. Evidence stands only below its first hazard.
fn paragraphs(
    Hazard { risk, standing }: &Hazard,
    section: Section,
    shown_evidence: &mut BTreeSet<String>,
    detail: Detail,
    look: Look,
) -> Vec<String> {
    let objects_max = if risk.kind == HazardKind::Effect { usize::MAX } else { OBJECTS_MAX };
    let mut objects = distinct(risk.occurrences.iter().filter_map(|one| object(risk, one)), objects_max);
    let sentences = if risk.heading.is_empty() {
        objects.iter_mut().take(1).for_each(|first| first.insert_str(0, "affects "));
        distinct(risk.occurrences.iter().map(|occurrence| brief(&occurrence.text, detail)), objects_max)
    } else {
        vec![risk.heading.clone()]
    };
    let evidence = risk.occurrences.iter().map(|occurrence| one_line(&occurrence.evidence));
    let evidence = distinct(evidence.filter(|evidence| shown_evidence.insert(evidence.clone())), OBJECTS_MAX);

    let label = format!("{}{}:", look.paint(Tone::Care, &risk.code), standing.mark(section));
    let (first, list) = match &sentences[..] {
        [sentence] => (format!("{label} {sentence}"), &[][..]),
        several => (label, several),
    };
    let mut lines = vec![hanging(INDENT, &first, look.width).replacen("  ", "", 1)];
    lines.extend(list.iter().map(|sentence| hanging(&format!("{INDENT}- "), sentence, look.width)));
    let columns = look.width.map_or(usize::MAX, |width| usize::from(width).saturating_sub(INDENT.len()));
    lines.extend(rows(&objects, columns).iter().chain(&evidence).map(|text| hanging(INDENT, text, look.width)));
    lines
}

/// Joins the objects into rows of at most `columns`, and breaks none of them.
fn rows(objects: &[String], columns: usize) -> Vec<String> {
    const SEPARATOR: &str = "; ";
    let mut rows: Vec<String> = Vec::new();
    for object in objects.iter().map(|object| one_line(object)) {
        let length = SEPARATOR.len() + object.chars().count();
        match rows.last_mut().filter(|row| row.chars().count() + length < columns) {
            Some(row) => row.extend([SEPARATOR, &object]),
            None => rows.push(object),
        }
    }
    rows.iter_mut().rev().skip(1).for_each(|row| row.push(';'));
    rows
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
