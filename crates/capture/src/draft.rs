//! Writes a migration as SQL. An undecided part gets a mark, and its statements become comments. In a second form of the migration, a job
//! takes the place of that part.

use crate::doubt::{self, Cause, Part, Reruns, without_differences};
use crate::effect::Effect;
use crate::job::{self, trial::Candidate};
use crate::migration::Migration;
use crate::recording::Statement;
use crate::syntax::Tokens;
use lockstep_core::Engine;
use lockstep_planner::script::Text;
use lockstep_planner::source::{UNDECIDED, UNDECIDED_ADVICE};
use lockstep_sql::{Kind, pieces};
use std::fmt::Display;

/// A migration as captured.
#[derive(Default)]
pub(crate) struct Draft {
    pub(crate) migration: String,
    /// The file below its first line.
    pub(crate) body: String,
    /// Its DDL, which is replayed while the file is undecided.
    pub(crate) definitions: String,
    /// The statements that record it as applied.
    pub(crate) records: String,
    /// False if `body` has an undecided part.
    pub(crate) is_decided: bool,
    /// As [`Migration::has_jobs`].
    pub(crate) has_jobs: bool,
    /// The form with a job.
    pub(crate) job: Option<Candidate>,
}

/// Such a query has an effect, so whoever decides must see it.
fn sets_sequence(engine: Engine, statement: &Statement) -> bool {
    Tokens::of(engine, &statement.text.sql).calls().any(|name| name == "setval")
}

impl Draft {
    pub(crate) fn of(engine: Engine, migration: &Migration, reruns: Reruns<'_>) -> Self {
        let (statements, twins) = (&migration.statements, reruns.twins);
        let (parts, mut lines) = (doubt::parts(engine, statements, reruns), Vec::new());
        for Part { positions, doubt } in &parts {
            lines.extend(doubt.as_ref().map(mark));
            lines.extend(positions.clone().filter_map(|at| match (&statements[at].effect, doubt) {
                (Effect::Read { .. }, None) => None,
                (_, None) => Some(terminated(engine, &statements[at].text)),
                (Effect::Read { tables }, Some(_)) if !sets_sequence(engine, &statements[at]) => {
                    Some(comment(&format!("a query of {}", tables.join(", "))))
                }
                (_, Some(_)) => {
                    Some(comment(&without_differences(engine, &statements[at].text.sql, twins.get(at))))
                }
            }));
        }
        lines.dedup_by(|line, previous| line == previous && line.starts_with(SENT));
        lines.extend(migration.records.iter().map(|sql| format!("{sql};")));
        let records = String::from_iter(migration.records.iter().map(|sql| format!("{sql};\n")));

        let definitions = statements.iter().filter(|statement| statement.effect == Effect::Definition);
        let definitions = Vec::from_iter(definitions.map(|statement| terminated(engine, &statement.text)));
        Self {
            migration: migration.id.clone(),
            body: lines.join("\n") + "\n",
            definitions: definitions.join("\n"),
            is_decided: parts.iter().all(|part| part.doubt.is_none()),
            has_jobs: migration.has_jobs,
            job: with_job(engine, migration, &parts, &records),
            records,
        }
    }

    /// Leaves it undecided, and returns the warning.
    pub(crate) fn give_up_job(&mut self, obstacle: impl Display) -> String {
        self.job = None;
        format!("{} cannot run as a job, because {obstacle}", self.migration)
    }
}

/// `None` unless one part alone is the cause of all doubt. Later writes stay SQL: the job's trial shows that they are not its own.
fn with_job(engine: Engine, migration: &Migration, parts: &[Part], records: &str) -> Option<Candidate> {
    let mut causes = parts.iter().filter(|part| !matches!(part.doubt, None | Some(Cause::FollowsDoubt)));
    let (Part { positions, doubt }, None) = (causes.next()?, causes.next()) else { return None };
    let sql = |statements: &[Statement]| {
        let kept = statements.iter().filter(|statement| !matches!(statement.effect, Effect::Read { .. }));
        String::from_iter(kept.map(|statement| terminated(engine, &statement.text) + "\n"))
    };
    let statements = &migration.statements;
    let directive = job::directive(&migration.id, &doubt.as_ref()?.to_string());
    (!positions.is_empty()).then(|| Candidate {
        before: sql(&statements[..positions.start]),
        rest: format!("{directive}\n{}{records}", sql(&statements[positions.end..])),
        effects: statements[positions.clone()].iter().map(|statement| statement.effect.clone()).collect(),
    })
}

fn mark(cause: impl Display) -> String {
    format!("-- {UNDECIDED}: the migration {}\n{UNDECIDED_ADVICE}", cause.to_string().replace(['\n', '\r'], " "))
}

/// The mark of an undecided part, and its statements as comments.
pub(crate) fn undecided(cause: &str, statements: &[String]) -> String {
    format!("{}\n{}", mark(cause), comment(&statements.join("\n")))
}

/// Begins each line of a statement that is shown and not run.
const SENT: &str = "--   | ";

fn comment(text: &str) -> String {
    Vec::from_iter(text.split(['\n', '\r']).map(|line| format!("{SENT}{line}").trim_end().to_owned())).join("\n")
}

/// With its directives and its semicolon.
pub(crate) fn terminated(engine: Engine, text: &Text) -> String {
    let directives: String = text.directives.iter().map(|directive| format!("-- {directive}\n")).collect();
    let ends_in_comment = pieces(engine, &text.sql).last().is_some_and(|piece| piece.kind == Kind::Comment);
    format!("{directives}{}{};", text.sql, if ends_in_comment { "\n" } else { "" })
}
