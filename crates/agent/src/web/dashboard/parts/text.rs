//! Small things in words.

use lockstep_core::Timestamp;
use lockstep_core::change::Status;
use lockstep_proto::view::ChangeSummary;
pub(crate) use lockstep_proto::view::age;
use maud::{Markup, Render, html};
use std::time::{Duration, UNIX_EPOCH};

const TERMINATE: &str = "SELECT pg_terminate_backend(";

/// How something is going; the most alarming first. Each is a class of the style sheet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Tone {
    Bad,
    Care,
    Busy,
    Faint,
    Good,
}

impl Render for Tone {
    fn render_to(&self, buffer: &mut String) {
        buffer.push_str(match self {
            Self::Bad => "bad",
            Self::Care => "care",
            Self::Busy => "busy",
            Self::Faint => "faint",
            Self::Good => "good",
        });
    }
}

pub(crate) fn badge(tone: Tone, text: &str) -> Markup {
    html! { span class={ "badge " (tone) } { (text) } }
}

pub(crate) fn status(change: &ChangeSummary) -> Markup {
    let tone = match change.status {
        _ if change.has_failed_rollback => Tone::Bad,
        Status::Queued | Status::AwaitingApproval | Status::Running | Status::Housekeeping if change.is_held => {
            return badge(Tone::Care, "paused");
        }
        Status::Settled | Status::Housekeeping => Tone::Good,
        Status::Queued | Status::RolledBack | Status::Cancelled => Tone::Faint,
        Status::Running => Tone::Busy,
        Status::AwaitingApproval | Status::Accepted | Status::Reverting => Tone::Care,
        Status::Reverted => Tone::Bad,
    };
    badge(tone, &status_words(change))
}

pub(crate) fn status_words(change: &ChangeSummary) -> String {
    if change.has_failed_rollback { "rollback failed".to_owned() } else { change.status.name().replace('_', " ") }
}

/// Names of changes and nodes need no escaping in a path.
pub(crate) fn change_link(name: &str) -> Markup {
    html! { a href={ "/changes/" (name) } { (name) } }
}

pub(crate) fn node_link(name: &str) -> Markup {
    html! { a href={ "/nodes/" (name) } { (name) } }
}

/// In UTC, as in `2026-01-31 23:59:59`.
pub(crate) fn point(at: Timestamp) -> String {
    // The last moment that the format has.
    let at = UNIX_EPOCH + Duration::from_millis(at.0.min(253_402_300_799_000));
    humantime::format_rfc3339_seconds(at).to_string().replace('T', " ").replace('Z', "")
}

pub(crate) fn ago(at: Timestamp, now: Timestamp) -> Markup {
    html! { span.when title={ (point(at)) " UTC" } { (age(at, now)) " ago" } }
}

/// A message of the command line, as a sentence of its own.
pub(crate) fn sentence(message: &str) -> String {
    let mut characters = message.chars();
    characters.next().into_iter().flat_map(char::to_uppercase).chain(characters).collect()
}

/// For pages that show many things: the beginning of a text that may be long.
pub(crate) fn brief(text: &str) -> String {
    const CHARACTERS_MAX: usize = 240;
    lockstep_core::text::cut(text, CHARACTERS_MAX)
}

/// A remedy, with a button to copy each command in it.
pub(crate) fn remedy(text: &str) -> Markup {
    html! {
        @for (prose, command) in split_commands(text) {
            @for (index, part) in prose.split('`').enumerate() { @if index % 2 == 1 { code { (part) } } @else { (part) } }
            @if !is_one_command(command) {
                (command)
            } @else {
                span.command { code { (command) } button.copy type="button" aria-label={ "Copy " (command) } { "Copy" } }
            }
        }
    }
}

/// False when a shell would find anything but plain words and quoted texts in it.
fn is_one_command(command: &str) -> bool {
    let is_plain = |text: &str| {
        text.chars().all(|character| character.is_ascii_alphanumeric() || " _-.+=/".contains(character))
    };
    let process = command.strip_prefix(TERMINATE).and_then(|rest| rest.strip_suffix(')'));
    let mut rest = process.unwrap_or(command);
    while let Some((outside, quoted)) = rest.split_once('\'') {
        match (outside, quoted.split_once('\'')) {
            // A quotation mark between two quoted texts.
            ("\\", _) => rest = quoted,
            (_, Some((_, after))) if is_plain(outside) => rest = after,
            _ => return false,
        }
    }
    !command.is_empty() && is_plain(rest)
}

/// Each command with the prose before it, then the prose at the end. Only the typesetting depends on this.
fn split_commands(mut text: &str) -> Vec<(&str, &str)> {
    const STARTS: [&str; 3] = ["lockstep ", TERMINATE, "KILL "];
    let mut parts = Vec::new();
    while let Some(start) = STARTS.iter().filter_map(|start| text.find(start)).min() {
        let (prose, rest) = text.split_at(start);
        let (command, rest) = rest.split_at(command_length(rest));
        parts.push((prose.strip_suffix('`').unwrap_or(prose), command));
        text = rest.strip_prefix('`').unwrap_or(rest);
    }
    parts.push((text, ""));
    parts
}

/// A command has a known number of plain words; options and their values may follow.
fn command_length(text: &str) -> usize {
    let plain_words = match text.split(' ').take(3).collect::<Vec<_>>()[..] {
        ["SELECT", ..] => return text.find(')').map_or(text.len(), |end| end + 1),
        ["KILL", "QUERY" | "CONNECTION", _] | [_, "cluster", _] | [_, _, "list" | "ignore"] => 3,
        ["KILL", ..] => 2,
        [_, "release", _] | [_, "connection", "map"] => 5,
        _ => 4,
    };
    let (mut end, mut after_option) = (0, false);
    for number in 0.. {
        let start = if number == 0 { 0 } else { end + 1 };
        let word = &text[start..start + word_length(&text[start..])];
        let is_option = word.starts_with('-');
        if word.is_empty() || number >= plain_words && !is_option && !after_option {
            break;
        }
        (end, after_option) = (start + word.len(), is_option && !word.contains('='));
        if !text[end..].starts_with(' ') {
            break;
        }
    }
    end
}

/// Up to the first space or punctuation mark outside of a shell's quotes.
fn word_length(text: &str) -> usize {
    let (mut is_quoted, mut is_escaped) = (false, false);
    let end = text.find(|character: char| {
        match character {
            _ if is_escaped => is_escaped = false,
            '\'' => is_quoted = !is_quoted,
            '\\' if !is_quoted => is_escaped = true,
            _ => return !is_quoted && " ,;()`".contains(character),
        }
        false
    });
    end.unwrap_or(text.len())
}

#[cfg(test)]
mod tests {
    use super::{remedy, split_commands};

    #[test]
    fn only_one_plain_command_can_be_copied() {
        let is_copied = |text: &str| remedy(text).0.contains("<button");
        assert!(
            is_copied(r"lockstep change resume a --hold 'b'\''&&c'")
                && is_copied("SELECT pg_terminate_backend(7)")
        );
        for more in [
            "lockstep cluster why&&touch${IFS}b",
            "lockstep node show 'a",
            r"lockstep node show 'a'\'&&b",
            "KILL $b",
        ] {
            assert!(!is_copied(more), "{more}");
        }
    }

    #[test]
    fn commands_are_told_from_the_prose_around_them() {
        for marked in [
            "wait, or: [lockstep change approve a --step 'x; it'\\''s' --now --reason ...]",
            "[lockstep change rollback a --reason ...] removes them; [lockstep change retry a] goes on",
            "undo it ([lockstep node repair a] shows it), then: [lockstep node accept a --reason ...]",
            "[lockstep connection map APP VERSION --user='a; lockstep b'] or [lockstep connection ignore --user='a' --reason ...]",
            "[lockstep release retire shop 1.4 --reason ...] if it is gone",
            "see [lockstep node list] for more, or [lockstep cluster why -o json] then",
            "end it: [SELECT pg_terminate_backend(4711)] or [KILL 12] now",
            "[lockstep] ",
            "no command",
        ] {
            let text = marked.replace(['[', ']'], "");
            let parts = split_commands(&text).into_iter().map(|(prose, command)| format!("{prose}[{command}]"));
            assert_eq!(parts.collect::<String>().replace("[]", ""), marked);
        }
    }
}
