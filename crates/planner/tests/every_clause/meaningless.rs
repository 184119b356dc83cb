//! Clauses that may come and go without changing a plan, each with its reason.

use super::mutation::Mutation;
use Place::{After, Anywhere, Before, In};
use lockstep_core::Engine;
use lockstep_planner::script::{Directive, ScriptStatement};
use lockstep_sql::postgres::{self, ColumnChange, Expression, ExpressionKind, TableAction};

/// Stands for any one name.
const NAME: &str = "NAME";

/// Clauses that mean the same as each other, and as none of them, in a place.
type Entry = (&'static [&'static str], Place);

enum Place {
    Anywhere,
    /// Right after one of these phrases.
    After(&'static [&'static str]),
    /// Right before this phrase.
    Before(&'static str),
    /// Somewhere after the first phrase, and right after the second, which may be empty.
    In(&'static str, &'static str),
}

const MYSQL: &[Entry] = &[
    // Optional words and signs.
    (&["COLUMN"], Anywhere),
    (&["KEY", "INDEX"], After(&["UNIQUE", "FULLTEXT", "SPATIAL"])),
    (&["PRIMARY"], After(&["NULL", "AUTO_INCREMENT"])),
    (&["TO"], After(&["RENAME"])),
    (&["TABLE"], After(&["TRUNCATE"])),
    (&["="], After(&["ALGORITHM", "AUTO_INCREMENT", "COMMENT", "ENGINE"])),
    (&[","], Before("ENGINE")),
    // Defaults, spelled out. To InnoDB, RESTRICT and NO ACTION are the same.
    (&["NULL", "DEFAULT", "VIRTUAL"], Anywhere),
    (&["NOT NULL"], Before("PRIMARY KEY")),
    // In the goldens that is the primary key, whose columns reject NULL anyway.
    (&["NOT NULL"], After(&["MODIFY ID BIGINT"])),
    (&["ON DELETE RESTRICT", "ON UPDATE NO ACTION"], Anywhere),
    // Each step says itself how it is run, and takes the weakest lock.
    (&["ONLINE", ", ALGORITHM = COPY", "LOCK = NONE"], Anywhere),
    // The server ignores these.
    (&["LOW_PRIORITY"], Anywhere),
    (&["CASCADE"], In("DROP ", "")),
    (&[NAME], In("ADD CONSTRAINT", "FOREIGN KEY")),
    // The agent's user is the definer, whoever is named. The plan has a hazard for that.
    (&[NAME], After(&["DEFINER", "DEFINER ="])),
];

const SQLITE: &[Entry] = &[
    // An optional word.
    (&["COLUMN"], Anywhere),
    // An INSERT goes by position, not by alias.
    (&[NAME], In("INSERT INTO", " AS")),
    // An unused alias of the table that a golden rebuilds.
    (&[NAME], After(&["SELECT ID , BODY FROM DOCS"])),
];

const POSTGRES: &[Entry] = &[
    // Optional words.
    (&["COLUMN"], Anywhere),
    (&["TABLE"], In("REVOKE", " ON")),
    (&["AS"], In("UPDATE ", "")),
    (&["DEFERRABLE"], Before("INITIALLY DEFERRED")),
    // Defaults, spelled out: a key refers to the primary key, and serial and identity columns reject NULL.
    (&["VIRTUAL", "ON UPDATE NO ACTION"], Anywhere),
    (&["DEFAULT"], Before("NULL")),
    (&["( ID )", "( TENANT , ID )"], In("REFERENCES", "")),
    (&["NOT NULL"], After(&["IDENTITY", "SERIAL", "SERIAL PRIMARY KEY"])),
    // A function is found without the names of its arguments, and without their types if it has no namesake.
    (&[NAME], In("FUNCTION", "(")),
    (&["( )", "( INTEGER )"], In("FUNCTION", "")),
    // These change only what is printed.
    (&["VERBOSE"], After(&["ANALYZE"])),
    (&[NAME], After(&["SELECT", "SELECT 1"])),
];

/// True when the variant means the same as its golden.
pub(super) fn covers(engine: Engine, statement: &ScriptStatement, mutation: &Mutation) -> bool {
    let Mutation { before, removed, added, after, .. } = mutation;
    // The directive says in full what a mere cast leaves open. Any other expression after USING is refused.
    if statement.directives.iter().any(|one| matches!(one, Directive::As { .. }))
        && before.contains(" USING")
        && only_casts(&mutation.sql)
    {
        return true;
    }
    let entries = match engine {
        Engine::Postgres => POSTGRES,
        Engine::Sqlite => SQLITE,
        Engine::Mariadb | Engine::Mysql => MYSQL,
    };
    entries.iter().any(|(clauses, place)| {
        let is_listed =
            |text: &str| text.is_empty() || clauses.contains(&text) || (*clauses == [NAME] && !text.contains(' '));
        let is_in_place = match place {
            Anywhere => true,
            After(phrases) => phrases.iter().any(|phrase| before.ends_with(phrase)),
            Before(phrase) => after.starts_with(phrase),
            In(earlier, phrase) => before.contains(earlier) && before.ends_with(phrase),
        };
        is_in_place && is_listed(removed) && is_listed(added)
    })
}

/// True for an ALTER TABLE of PostgreSQL with a USING that only casts a column.
fn only_casts(sql: &str) -> bool {
    fn is_cast(expression: &Expression) -> bool {
        match &expression.kind {
            ExpressionKind::Parenthesized(operand) | ExpressionKind::Cast { operand, .. } => is_cast(operand),
            kind => matches!(kind, ExpressionKind::Name(_)),
        }
    }
    let Ok(postgres::Statement::AlterTable(alter)) = postgres::parse(sql) else { return false };
    alter.actions.iter().any(|action| {
        matches!(action, TableAction::AlterColumn { change: ColumnChange::SetType { using: Some(using), .. }, .. } if is_cast(using))
    })
}
