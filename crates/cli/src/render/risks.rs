//! The hazards of an upgrade, by kind.

use super::look::{Look, Tone};
use super::text::{count, hanging, one_line};
use crate::view::{Risk, Upgrade};
use lockstep_core::usage::HazardKind;
use lockstep_proto::view::Occurrence;
use std::collections::BTreeSet;

/// Of one risk. An effect on data names all its objects.
const ITEMS_MAX: usize = 4;

/// All effects on data, then the risks that are not `allowed`.
pub(super) fn of_upgrade(upgrade: &Upgrade, allowed: &[String], look: Look) -> Vec<String> {
    let marked = [
        (&upgrade.decisions, ""),
        (&upgrade.accepted, " (accepted in its file)"),
        (&upgrade.later_hazards, " (after the deployment)"),
    ];
    let (mut effects, mut risks, mut shown_evidence) = (Vec::new(), Vec::new(), BTreeSet::new());
    for (risk, mark) in marked.into_iter().flat_map(|(risks, mark)| risks.iter().map(move |risk| (risk, mark))) {
        if risk.kind == HazardKind::Effect {
            effects.extend(lines(risk, mark, usize::MAX, &mut shown_evidence, look));
        } else if !allowed.contains(&risk.code) && !upgrade.accepted.contains(risk) {
            risks.extend(lines(risk, mark, ITEMS_MAX, &mut shown_evidence, look));
        }
    }
    let sections =
        [("Effects on data:", effects), ("Risks:", risks)].into_iter().filter(|(_, lines)| !lines.is_empty());
    sections.flat_map(|(title, lines)| [look.paint(Tone::Strong, title)].into_iter().chain(lines)).collect()
}

/// One paragraph if it has a heading, and otherwise one for each sentence. Evidence stands only below the first risk that has it.
fn lines(
    risk: &Risk,
    mark: &str,
    items_max: usize,
    shown_evidence: &mut BTreeSet<String>,
    look: Look,
) -> Vec<String> {
    let code = look.paint(Tone::Care, &risk.code);
    let paragraphs = match risk.heading.as_str() {
        "" => distinct(risk.occurrences.iter().map(|occurrence| sentence(risk, &occurrence.text)), items_max),
        heading => vec![format!("{heading} {}", distinct(objects(risk), items_max).join(", "))],
    };
    let evidence = risk.occurrences.iter().map(|occurrence| occurrence.evidence.clone());
    let evidence = distinct(evidence.filter(|evidence| shown_evidence.insert(evidence.clone())), ITEMS_MAX);
    let paragraph = |(number, text): (usize, String)| match number {
        0 => hanging("    ", &format!("{code}{mark}: {}", one_line(&text)), look.width).replacen("  ", "", 1),
        _ => hanging("    ", &one_line(&text), look.width),
    };
    paragraphs.into_iter().chain(evidence).enumerate().map(paragraph).collect()
}

fn rows(risk: &Risk, occurrence: &Occurrence) -> Option<String> {
    occurrence
        .rows_estimate
        .filter(|_| risk.kind == HazardKind::Effect)
        .map(|rows| format!("~{}", count(rows, "row")))
}

fn objects(risk: &Risk) -> impl Iterator<Item = String> {
    risk.occurrences
        .iter()
        .map(|occurrence| with_details(&occurrence.object, &rows(risk, occurrence).unwrap_or_default()))
}

/// The text, with every object that it is said of.
fn sentence(risk: &Risk, text: &str) -> String {
    let details = risk.occurrences.iter().filter(|occurrence| occurrence.text == text).map(|occurrence| {
        let unnamed = Some(occurrence.object.clone()).filter(|object| !text.contains(object));
        Vec::from_iter(unnamed.into_iter().chain(rows(risk, occurrence))).join(", ")
    });
    with_details(text, &distinct(details, usize::MAX).join("; "))
}

fn with_details(text: &str, details: &str) -> String {
    if details.is_empty() { text.to_owned() } else { format!("{text} ({details})") }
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
