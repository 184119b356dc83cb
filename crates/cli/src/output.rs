//! Where results and talk go: data on stdout in the format asked for, everything else on stderr.

use crate::exit::Exit;
use crate::failure::Failure;
use crate::render::Look;
use lockstep_core::text::is_hidden;
use serde::Serialize;
use std::borrow::Cow;
use std::io::{ErrorKind, IsTerminal, Write};

/// How data is printed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Format {
    /// For people
    #[default]
    Table,
    /// For programs: complete and stable. Streams print one object per line
    Json,
    /// The same as YAML
    Yaml,
    /// For a comment on a pull request. Only `change check` and `change plan` have it
    Markdown,
}

/// Prints data and talk.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Output {
    format: Format,
    is_quiet: bool,
}

impl Output {
    pub(crate) fn new(format: Format, is_quiet: bool) -> Self {
        Self { format, is_quiet }
    }

    /// True when no talk is wanted.
    pub(crate) fn is_quiet(self) -> bool {
        self.is_quiet
    }

    /// True when data is for people.
    pub(crate) fn is_table(self) -> bool {
        self.format == Format::Table
    }

    /// True when data is for a comment on a pull request.
    pub(crate) fn is_markdown(self) -> bool {
        self.format == Format::Markdown
    }

    /// Prints a result: as it serialises, or as `text` renders it.
    pub(crate) fn print<T: Serialize>(self, value: &T, text: impl FnOnce(Look) -> String) -> Result<(), Failure> {
        let printed = match self.format {
            Format::Table | Format::Markdown => text(stdout_look()),
            Format::Json => escape_hidden(&serde_json::to_string_pretty(value).map_err(unprintable)?),
            Format::Yaml => yaml(value)?,
        };
        write(&printed)
    }

    /// Prints one of several results: JSON stays on one line, YAML gets a document of its own.
    pub(crate) fn print_next<T: Serialize>(
        self,
        value: &T,
        text: impl FnOnce(Look) -> String,
    ) -> Result<(), Failure> {
        let printed = match self.format {
            Format::Table | Format::Markdown => text(stdout_look()),
            Format::Json => escape_hidden(&serde_json::to_string(value).map_err(unprintable)?),
            Format::Yaml => format!("---\n{}", yaml(value)?),
        };
        write(&printed)
    }

    /// Says something beside the result, on stderr.
    pub(crate) fn say(self, text: &str) {
        if !self.is_quiet {
            talk(text);
        }
    }
}

/// What text on stdout may look like.
pub(crate) fn stdout_look() -> Look {
    let is_terminal = std::io::stdout().is_terminal();
    // An empty table knows the width of the terminal on stdout, and none when there is no terminal. One without a size reports 0.
    let width = comfy_table::Table::new().width().filter(|width| *width > 0);
    Look { has_colour: is_terminal && is_colour_wanted(), width }
}

/// What text on stderr may look like.
pub(crate) fn stderr_look() -> Look {
    Look { has_colour: std::io::stderr().is_terminal() && is_colour_wanted(), width: None }
}

/// False when the environment says so; see no-color.org.
fn is_colour_wanted() -> bool {
    let is_set = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
    !is_set && std::env::var_os("TERM").is_none_or(|terminal| terminal != "dumb")
}

/// Escapes invisible characters in JSON's own way. The escapes of [`harmless`] are not JSON.
fn escape_hidden(json: &str) -> String {
    let escaped = |character: char| match character != '\n' && is_hidden(character) {
        true => character.encode_utf16(&mut [0; 2]).iter().map(|unit| format!("\\u{unit:04x}")).collect(),
        false => character.to_string(),
    };
    json.chars().map(escaped).collect()
}

fn yaml<T: Serialize>(value: &T) -> Result<String, Failure> {
    // By way of JSON values: map keys are text in both, so that one description serves both formats.
    let value = serde_json::to_value(value).map_err(unprintable)?;
    let yaml = serde_yaml_ng::to_string(&value).map_err(unprintable)?;
    if harmless(&yaml) == yaml {
        return Ok(yaml.trim_end().to_owned());
    }
    // The library leaves some invisible characters as they are. JSON is YAML too, and can escape all of them.
    Ok(escape_hidden(&serde_json::to_string_pretty(&value).map_err(unprintable)?))
}

fn unprintable(error: impl std::fmt::Display) -> Failure {
    Failure::new(Exit::Failed, format!("the result cannot be printed: {error}"))
}

/// Writes to stderr.
pub(crate) fn talk(text: &str) {
    eprintln!("{}", harmless(text));
}

/// The text with nothing in it that does something to a terminal, but for colours. Clients have escaped the texts of answers already; this
/// is for what else may find its way into a result, such as the names in a schema.
pub(crate) fn harmless(text: &str) -> Cow<'_, str> {
    let stays = |(position, character): (usize, char)| match character {
        '\n' | '\t' => true,
        '\u{1b}' => is_colour(&text[position + 1..]),
        other => !is_hidden(other),
    };
    if text.char_indices().all(stays) {
        return Cow::Borrowed(text);
    }
    let shown = |(position, character): (usize, char)| match stays((position, character)) {
        true => character.to_string(),
        false => format!("\\u{{{:x}}}", u32::from(character)),
    };
    Cow::Owned(text.char_indices().map(shown).collect())
}

/// True for what stands between an escape character and the text that it colours.
fn is_colour(text: &str) -> bool {
    let codes = text.strip_prefix('[').and_then(|text| text.split_once('m'));
    codes.is_some_and(|(codes, _)| codes.bytes().all(|byte| byte.is_ascii_digit() || byte == b';'))
}

/// Writes a line to stdout. A reader that has seen enough (`| head`) is no failure.
pub(crate) fn write(text: &str) -> Result<(), Failure> {
    match writeln!(std::io::stdout().lock(), "{}", harmless(text)) {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => {
            Err(Failure::new(Exit::Failed, format!("cannot write to stdout: {error}")))
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::{escape_hidden, harmless, yaml};

    #[test]
    fn json_keeps_its_value_and_shows_invisible_characters() {
        let value = serde_json::json!({"name": "a\u{200e}\u{9b}\u{e0041}\n"});
        let printed = escape_hidden(&serde_json::to_string_pretty(&value).unwrap());
        assert_eq!(harmless(&printed), printed);
        assert_eq!(serde_json::from_str::<serde_json::Value>(&printed).unwrap(), value);
    }

    #[test]
    fn yaml_keeps_its_value_and_shows_invisible_characters() {
        for name in ["plain", "a\u{200e}b", "a\u{202e}\n\u{9b}b", "a\u{2028}b"] {
            let value = serde_json::json!({"name": name});
            let printed = yaml(&value).ok().unwrap();
            assert_eq!(serde_yaml_ng::from_str::<serde_json::Value>(&harmless(&printed)).unwrap(), value);
        }
    }

    #[test]
    fn only_colours_reach_a_terminal() {
        for (text, expected) in [
            ("a\n\tb", "a\n\tb"),
            ("\u{1b}[1;31mbad\u{1b}[0m", "\u{1b}[1;31mbad\u{1b}[0m"),
            ("\u{1b}[2Jm", "\\u{1b}[2Jm"),
            ("\u{1b}]0;title\u{7}", "\\u{1b}]0;title\\u{7}"),
            ("a\rb\u{9b}2J", "a\\u{d}b\\u{9b}2J"),
        ] {
            assert_eq!(harmless(text), expected, "{text:?}");
        }
    }
}
