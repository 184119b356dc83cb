//! Clauses that may come and go without changing a plan, each with its reason.

use super::mutation::Mutation;
use Place::{After, Anywhere, Before, In};
use lockstep_core::Engine;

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
];

const POSTGRES: &[Entry] = &[
    // An optional word.
    (&["COLUMN"], Anywhere),
];

/// True when the variant means the same as its golden.
pub(super) fn covers(engine: Engine, Mutation { before, removed, added, after, .. }: &Mutation) -> bool {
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
