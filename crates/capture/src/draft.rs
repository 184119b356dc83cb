//! Writes a migration as SQL. An undecided part gets a mark, and its statements become comments.

use crate::doubt::{self, Part, without_differences};
use crate::effect::Effect;
use crate::migration::Migration;
use lockstep_core::Engine;
use lockstep_planner::script::Text;
use lockstep_planner::source::UNDECIDED;
use lockstep_sql::{Kind, pieces};

/// A migration as captured.
pub(crate) struct Draft {
    pub(crate) migration: String,
    /// The file below its first line.
    pub(crate) body: String,
    /// Its DDL, which is replayed while the file is undecided.
    pub(crate) definitions: String,
}

impl Draft {
    /// `twin` is the same migration in the second run.
    pub(crate) fn of(engine: Engine, migration: &Migration, twin: &Migration) -> Self {
        let (statements, twins) = (&migration.statements, &twin.statements);
        let mut lines = Vec::new();
        for Part { positions, doubt } in doubt::parts(engine, statements, twins) {
            lines.extend(doubt.as_ref().map(|cause| format!("-- {UNDECIDED}: the migration {cause}\n{ADVICE}")));
            lines.extend(positions.filter_map(|at| match (&statements[at].effect, &doubt) {
                (Effect::Read { .. }, None) => None,
                (_, None) => Some(terminated(engine, &statements[at].text)),
                (Effect::Read { tables }, Some(_)) => Some(comment(&format!("a query of {}", tables.join(", ")))),
                (_, Some(_)) => {
                    Some(comment(&without_differences(engine, &statements[at].text.sql, twins.get(at))))
                }
            }));
        }
        lines.dedup_by(|line, previous| line == previous && line.starts_with(SENT));
        lines.extend(migration.records.iter().map(|sql| format!("{sql};")));

        let definitions = statements.iter().filter(|statement| statement.effect == Effect::Definition);
        let definitions = Vec::from_iter(definitions.map(|statement| terminated(engine, &statement.text)));
        Self {
            migration: migration.id.clone(),
            body: lines.join("\n") + "\n",
            definitions: definitions.join("\n"),
        }
    }
}

pub(crate) const ADVICE: &str = "\
-- Replace the line above with SQL that does the same on every database, with \"-- lockstep: job NAME\", or with \"-- lockstep: skip REASON\".
-- On the empty copy, the migration sent:";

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
