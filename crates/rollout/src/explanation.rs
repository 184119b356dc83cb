//! The planner's result as plain data, which an agent sends and a command line of another release reads. A new field needs a default.
//!
//! Deliberately absent: the planner's enums of hazards and notices. A reader gets their codes and sentences, so it can show one that it
//! does not know.

use lockstep_core::change::Spec;
use lockstep_core::usage::HazardKind;
use lockstep_planner::{Hazard, draft, plan, script};
use serde::{Deserialize, Serialize};
use std::fmt;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Explanation {
    pub change: Spec,
    pub notes: Vec<Note>,
    pub statements: Vec<Explained>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<Gap>,
    pub left_out: Vec<LeftOut>,
    pub remarks: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub skips: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subscriber_sql: Option<plan::SubscriberSql>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    #[serde(rename = "line")]
    pub number: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Note {
    lines: Vec<usize>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    files: Vec<String>,
    pub why: String,
    pub impact: Impact,
    /// True when the step needs approval only because of hazards that the plan names.
    pub approves_hazards: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Explained {
    #[serde(flatten)]
    pub line: Line,
    pub sql: String,
    pub as_written: Option<Impact>,
    pub prevented: Vec<String>,
    pub hazards: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub allowed: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rows_estimate: Option<u64>,
    pub messages: Vec<Message>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message {
    pub kind: MessageKind,
    pub code: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hazard_kind: Option<HazardKind>,
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MessageKind {
    Hazard,
    Prevented,
    Note,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Gap {
    #[serde(flatten)]
    pub line: Line,
    pub code: String,
    pub reason: String,
    pub remedy: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeftOut {
    #[serde(flatten)]
    pub line: Line,
    pub sql: String,
    pub why: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Impact {
    pub locks: Vec<Lock>,
    pub scans: bool,
    pub rewrites: bool,
    pub rows_estimate: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lock {
    pub table: String,
    pub mode: String,
    pub blocks: String,
    pub stall: Stall,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Stall {
    Never,
    Briefly,
    Throughout,
}

impl Note {
    /// The lines of the statements that the step is for.
    pub fn lines(&self) -> Vec<Line> {
        let line = |(index, &number): (usize, _)| Line { number, file: self.files.get(index).cloned() };
        self.lines.iter().enumerate().map(line).collect()
    }
}

impl Line {
    /// As the `place` of a hazard's occurrence. Line 0 stands for no statement in particular.
    pub fn place(&self) -> String {
        if self.number == 0 { "the upgrade as a whole".to_owned() } else { format!("line {self}") }
    }
}

impl fmt::Display for Line {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        script::Line { number: self.number, file: self.file.as_deref().map(Into::into) }.fmt(formatter)
    }
}

impl From<&script::Line> for Line {
    fn from(line: &script::Line) -> Self {
        Self { number: line.number, file: line.file.as_deref().map(str::to_owned) }
    }
}

impl From<plan::Plan> for Explanation {
    fn from(
        plan::Plan { change, notes, statements, gaps, left_out, remarks, skips, subscriber_sql }: plan::Plan,
    ) -> Self {
        let is_named = |hazard: &Hazard| statements.iter().any(|statement| statement.hazards.contains(hazard));
        let note = |plan::Note { lines, files, why, impact, approves, .. }| Note {
            lines: lines.iter().map(|line| line.number).collect(),
            files,
            why,
            impact: impact.into(),
            approves_hazards: !approves.is_empty() && approves.iter().all(is_named),
        };
        let gap =
            |plan::Gap { line, code, reason, remedy, .. }| Gap { line: Line::from(&line), code, reason, remedy };
        let not_run = |script::LeftOut { line, sql, why }| LeftOut { line: Line::from(&line), sql, why };
        Self {
            change,
            notes: notes.into_iter().map(note).collect(),
            statements: statements.into_iter().map(Into::into).collect(),
            gaps: gaps.into_iter().map(gap).collect(),
            left_out: left_out.into_iter().map(not_run).collect(),
            remarks,
            skips,
            subscriber_sql,
        }
    }
}

impl From<plan::Explained> for Explained {
    fn from(statement: plan::Explained) -> Self {
        let message = |plan::Message { kind, code, hazard_kind, text }| {
            let kind = match kind {
                plan::MessageKind::Hazard => MessageKind::Hazard,
                plan::MessageKind::Prevented => MessageKind::Prevented,
                plan::MessageKind::Note => MessageKind::Note,
            };
            Message { kind, code, hazard_kind, text }
        };
        Self {
            line: Line::from(&statement.line),
            sql: statement.sql,
            as_written: statement.as_written.map(Into::into),
            prevented: statement.prevented.iter().map(Hazard::to_string).collect(),
            hazards: statement.hazards.iter().map(Hazard::to_string).collect(),
            allowed: statement.allowed,
            rows_estimate: statement.rows_estimate,
            messages: statement.messages.into_iter().map(message).collect(),
        }
    }
}

impl From<draft::Impact> for Impact {
    fn from(draft::Impact { locks, scans, rewrites, rows_estimate }: draft::Impact) -> Self {
        let lock = |draft::Lock { table, mode, blocks, stall }| {
            let stall = match stall {
                draft::Stall::Never => Stall::Never,
                draft::Stall::Briefly => Stall::Briefly,
                draft::Stall::Throughout => Stall::Throughout,
            };
            Lock { table, mode: mode.to_owned(), blocks: blocks.to_owned(), stall }
        };
        Self { locks: locks.into_iter().map(lock).collect(), scans, rewrites, rows_estimate }
    }
}
