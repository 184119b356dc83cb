//! Comments and placeholders that mean something to a migration tool, and nothing to a server.

use super::{Error, File, layout};
use crate::name::is_of_word;
use crate::script::skip_reason;
use crate::wording::{Refused, refusal};
use lockstep_core::Engine;

/// Attributes of a Liquibase changeset that decide whether it runs, or where its statements end.
const DECIDING_ATTRIBUTES: [&str; 8] =
    ["context", "contextfilter", "contexts", "enddelimiter", "ignore", "labels", "runalways", "runwith"];

/// Begins the comment with which a capture marks the place where a person must decide. A colon and the cause follow.
pub const UNDECIDED: &str = "lockstep: undecided";

/// Follows that comment.
pub const UNDECIDED_ADVICE: &str = "\
-- Replace the line above with SQL that does the same on every database, with \"-- lockstep: job NAME\", or with \"-- lockstep: skip REASON\".
-- On the empty copy, the migration sent:";

/// The cause in the first such comment of a text.
#[must_use]
pub fn undecided(text: &str) -> Option<String> {
    let causes =
        text.lines().filter_map(|line| line.trim().strip_prefix("--")?.trim_start().strip_prefix(UNDECIDED));
    causes.map(|cause| cause.trim_start_matches([':', ' ']).to_owned()).next()
}

/// The reason of each `-- lockstep: skip REASON`, with its line.
pub(crate) fn skips(file: &File) -> impl Iterator<Item = (usize, &str)> {
    let lines = (1..).zip(file.text.lines());
    lines.filter_map(|(number, line)| Some((number, skip_reason(line.trim().strip_prefix("--")?.trim())?)))
}

/// The text of a line that is a comment, in lower case and with single spaces.
fn comment(line: &str) -> Option<String> {
    let text = line.trim_start_matches('\u{feff}').trim().strip_prefix("--")?;
    Some(Vec::from_iter(text.split_whitespace()).join(" ").to_ascii_lowercase())
}

/// True for a comment that begins with one of these phrases.
fn says(line: &str, phrases: &[&str]) -> bool {
    let comment = comment(line).unwrap_or_default();
    phrases
        .iter()
        .filter_map(|phrase| comment.strip_prefix(phrase))
        .any(|rest| rest.is_empty() || rest.starts_with(' '))
}

/// True when a line is a comment that begins with this phrase, in any case.
pub(crate) fn has_line(file: &File, phrase: &str) -> bool {
    file.text.lines().any(|line| says(line, &[phrase]))
}

/// Takes the down sections out of a file of goose, sql-migrate, dbmate or tern. Run as one script, such a file would undo itself.
/// Only dbmate allows several pairs of sections. The remaining lines keep their numbers.
pub(super) fn take_down_sections(file: &mut File) -> Result<Option<String>, Error> {
    let (mut up, mut downs) = (String::new(), Vec::<String>::new());
    let (mut is_down, mut is_of_dbmate, mut line) = (false, false, 1);
    for text in file.text.split_inclusive(['\n', '\r']) {
        let misplaced = |problem| Err(Error::Sections { file: file.shown.clone(), line, problem });
        if says(text, &["+goose down", "+migrate down", "migrate:down", "-- create above / drop below"]) {
            if is_down {
                return misplaced("the file has a second down section: keep only one");
            }
            is_down = true;
            downs.push(String::new());
        } else if says(text, &["+goose up", "+migrate up", "migrate:up"]) {
            if let Some(down) = downs.last().filter(|_| is_down) {
                if !is_of_dbmate {
                    return misplaced("the up section comes after the down section: move it above");
                }
                // The last statement of a section needs no semicolon.
                up.push(';');
                up.extend(down.matches('\n'));
            }
            (is_down, is_of_dbmate) = (false, says(text, &["migrate:up"]));
        }
        downs.last_mut().filter(|_| is_down).unwrap_or(&mut up).push_str(text);
        line += usize::from(text.ends_with('\n'));
    }
    file.text = up;
    Ok((!downs.is_empty()).then(|| downs.join(";\n")))
}

/// True when a comment tells the file's tool not to put it into a transaction.
pub(crate) fn forbids_transaction(file: &File) -> bool {
    const MARKS: [&str; 6] = [
        "+goose no transaction",
        "+migrate up notransaction",
        "atlas:txmode none",
        "migrate:up transaction:false",
        "no-transaction",
        "runintransaction:false",
    ];
    file.text.lines().filter_map(comment).any(|comment| MARKS.iter().any(|mark| comment.ends_with(mark)))
}

/// True for Liquibase's formatted SQL.
pub(super) fn is_of_liquibase(file: &File) -> bool {
    has_line(file, "liquibase formatted sql")
}

/// True for a file of Atlas that repeats the whole schema of the files before it.
pub(super) fn is_checkpoint(file: &File) -> bool {
    file.text.lines().take_while(|line| comment(line).is_some()).any(|line| says(line, &["atlas:checkpoint"]))
}

/// The first line because of which the file's own tool would run something else than its SQL.
pub(crate) fn unsupported(engine: Engine, file: &File) -> Option<(usize, Refused)> {
    let (is_of_liquibase, mut expands_variables) = (is_of_liquibase(file), false);
    let lines = Vec::from_iter(file.text.lines());
    let is_sql = |line: &&str| !line.trim().is_empty() && comment(line).is_none();
    // As for every directive, other comments may stand between it and its statement. The advice of a capture ends it.
    let is_above_statement = |number: usize| {
        let is_end =
            |line: &str| line.trim().is_empty() || UNDECIDED_ADVICE.lines().any(|advice| advice == line.trim());
        let mut below = lines[number..].iter().take_while(|line| !is_end(line));
        below.any(is_sql)
    };
    if let Some((number, _)) = skips(file).find(|(number, _)| is_above_statement(*number)) {
        return Some((number, Refused::SkipAboveStatement));
    }
    let has_placeholders = is_of_liquibase || layout::is_of_flyway(&file.path);
    (1..).zip(file.text.lines()).find_map(|(number, line)| {
        let refused = match comment(line).as_deref() {
            None if expands_variables => {
                let mut names = line
                    .split('$')
                    .skip(1)
                    .filter_map(|rest| rest.trim_start_matches('{').split(|one| !is_of_word(one)).next());
                refusal!(Placeholder { name: names.find(|name| !name.is_empty())? })
            }
            None if has_placeholders => {
                refusal!(Placeholder { name: line.split_once("${")?.1.split_once('}')?.0 })
            }
            Some(switch @ ("+goose envsub on" | "+goose envsub off")) => {
                expands_variables = switch.ends_with("on");
                return None;
            }
            Some(_) if let Some(cause) = undecided(line) => refusal!(UndecidedMigration { cause }),
            Some(comment) if is_django_code(comment) => Refused::OperationWithoutSql,
            Some(comment @ "atlas:txtar") => refusal!(ToolInstruction { instruction: comment, tool: "Atlas" }),
            Some(comment) if is_of_liquibase => {
                refusal!(ToolInstruction {
                    instruction: liquibase_instruction(engine, comment)?,
                    tool: "Liquibase"
                })
            }
            _ => return None,
        };
        Some((number, refused))
    })
}

/// Django has used the second wording up to 4.0.
fn is_django_code(comment: &str) -> bool {
    ["this operation cannot be written as sql", "migration now performs operation that cannot be written as sql:"]
        .contains(&comment)
}

fn liquibase_instruction(engine: Engine, comment: &str) -> Option<String> {
    let comment = comment.replace(": ", ":").replace(", ", ",");
    let mut words = comment.split(' ');
    let first = words.next()?;
    if first.starts_with("precondition")
        || first.starts_with("ignorelines:")
        || (first.starts_with("include") && comment.contains(':'))
    {
        return Some(first.to_owned());
    }
    let dbms = if engine == Engine::Postgres { "postgresql" } else { engine.name() };
    let decides = |attribute: &&str| match attribute.split_once(':').unwrap_or_default() {
        ("dbms", list) => !list.trim_matches('"').split(',').any(|one| one == dbms),
        ("ignore" | "runalways", "false") | ("enddelimiter", ";") => false,
        (name, _) => DECIDING_ATTRIBUTES.contains(&name),
    };
    words.skip(1).find(decides).filter(|_| first == "changeset").map(str::to_owned)
}
