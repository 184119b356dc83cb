//! The agent's log: to stderr, for people or for machines.
//!
//! ERROR means that a person must look. An event is logged once, where it is handled.

use crate::Error;
use crate::config::{Log, LogFormat};
use lockstep_core::text::is_hidden;
use std::fmt::Write as _;
use std::io::Write;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tracing_subscriber::filter::LevelFilter;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;
use tracing_subscriber::{EnvFilter, Layer, Registry, reload};

/// Sets up the log of this process.
///
/// # Errors
///
/// [`Error::Log`] when the level cannot be read, or the process logs already.
pub fn init(log: &Log) -> Result<(), Error> {
    let (filter, handle) = reload::Layer::new(filter(&log.level).map_err(Error::Log)?);
    let lines = tracing_subscriber::fmt::layer().with_ansi(false).with_writer(|| OneLine(std::io::stderr()));
    let lines = match log.format {
        LogFormat::Text => lines.boxed(),
        LogFormat::Json => lines.json().flatten_event(true).boxed(),
    };
    tracing_subscriber::registry()
        .with(lines.with_filter(filter))
        .try_init()
        .map_err(|error| Error::Log(error.to_string()))?;
    *level_in_use() = Some((log.level.clone(), handle));
    Ok(())
}

type Handle = reload::Handle<EnvFilter, Registry>;

/// The level, and what changes it; `None` before the log is set up.
fn level_in_use() -> MutexGuard<'static, Option<(String, Handle)>> {
    static LEVEL: Mutex<Option<(String, Handle)>> = Mutex::new(None);
    LEVEL.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The level in use; empty before the log is set up.
pub(crate) fn level() -> String {
    level_in_use().as_ref().map(|(level, _)| level.clone()).unwrap_or_default()
}

/// Another level, until this process ends.
pub(crate) fn set_level(level: &str) -> Result<(), Error> {
    let wanted = filter(level).map_err(Error::Log)?;
    if let Some((shown, handle)) = &mut *level_in_use() {
        handle.reload(wanted).map_err(|error| Error::Log(error.to_string()))?;
        level.clone_into(shown);
    }
    Ok(())
}

/// Writes each event as one line of plain text, whatever is in its names: a line break must not forge a line, nor an escape sequence do
/// anything to the terminal that shows the log. The library writes each event at once.
struct OneLine<W>(W);

impl<W: Write> Write for OneLine<W> {
    fn write(&mut self, event: &[u8]) -> std::io::Result<usize> {
        let text = String::from_utf8_lossy(event);
        let (text, end) = text.strip_suffix('\n').map_or((&*text, ""), |text| (text, "\n"));
        let mut line = String::with_capacity(event.len() + 16);
        for character in text.chars() {
            match character {
                '\n' => line.push_str("\\n"),
                // As JSON has it: events may be JSON.
                hidden if is_hidden(hidden) => {
                    let _ = write!(line, "\\u{:04x}", u32::from(hidden));
                }
                shown => line.push(shown),
            }
        }
        line.push_str(end);
        self.0.write_all(line.as_bytes())?;
        Ok(event.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        self.0.flush()
    }
}

/// What the Raft library says of calls that fail, many times a second, and of each election: `lockstep_consensus` logs what a person
/// needs of it. The modules that are off repeat as ERROR what we get as a result: a membership change that a new leader takes over, or a
/// call that is under way when Raft stops. Why it stops is logged by its core.
const HANDLED_HERE: &str =
    "openraft=error,openraft::raft=off,openraft::core::heartbeat=off,openraft::core::sm::handle=off";

/// The level as configured, which may ask for more of the library; else what it must be.
pub(crate) fn filter(level: &str) -> Result<EnvFilter, String> {
    let expected = "a level such as \"info\", or directives";
    // The library takes any other word for the name of a module, and would log nothing else.
    let is_level = |part: &str| !part.is_empty() && part.parse::<LevelFilter>().is_ok();
    let is_known = |part: &str| part.contains(['=', '[', ':', '_']) || is_level(part);
    if let Some(unknown) = level.split(',').map(str::trim).find(|part| !is_known(part)) {
        return Err(format!("{expected} (`{unknown}` is none)"));
    }
    EnvFilter::try_new(format!("{HANDLED_HERE},{level}")).map_err(|error| format!("{expected} ({error})"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Mutex;
    use tracing::{Level, enabled};

    #[test]
    fn an_event_is_one_line_without_control_characters() {
        static WRITTEN: Mutex<Vec<u8>> = Mutex::new(Vec::new());
        struct Kept;
        impl Write for Kept {
            fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
                WRITTEN.lock().unwrap().write(bytes)
            }
            fn flush(&mut self) -> std::io::Result<()> {
                Ok(())
            }
        }
        let log = tracing_subscriber::fmt().with_ansi(false).with_writer(|| OneLine(Kept)).finish();
        tracing::subscriber::with_default(log, || {
            let name = "a\nERROR forged\r\u{1b}[2J\u{9b}2J\u{7}";
            tracing::info!(node = name, shown = %name, "it says {name}");
        });
        let text = String::from_utf8(WRITTEN.lock().unwrap().clone()).unwrap();
        assert_eq!(text.chars().filter(|character| character.is_control()).collect::<String>(), "\n", "{text:?}");
        assert!(text.ends_with('\n') && text.matches("ERROR forged").count() == 3, "{text:?}");
    }

    #[test]
    fn a_word_that_is_no_level_is_refused() {
        for level in ["trace", "WARN", "off", "info,lockstep_agent=debug", "warn,openraft::core"] {
            filter(level).unwrap();
        }
        for level in ["verbose", "infos", "info,much", ""] {
            filter(level).unwrap_err();
        }
    }

    #[test]
    fn the_library_logs_why_raft_stops_and_not_each_call_that_fails() {
        let log = tracing_subscriber::registry().with(filter("info").unwrap());
        tracing::subscriber::with_default(log, || {
            assert!(enabled!(target: "openraft::core::raft_core", Level::ERROR));
            assert!(enabled!(target: "openraft::core::sm::worker", Level::ERROR));
            assert!(!enabled!(target: "openraft::core::raft_core", Level::WARN));
            assert!(!enabled!(target: "openraft::raft::api::management", Level::ERROR));
            assert!(!enabled!(target: "openraft::raft::raft_inner", Level::ERROR));
            assert!(!enabled!(target: "openraft::raft::stream_append", Level::ERROR));
            assert!(!enabled!(target: "openraft::core::heartbeat::worker", Level::ERROR));
        });
    }

    #[test]
    fn the_level_may_ask_for_more_of_the_library() {
        let directives = |level| -> Vec<String> {
            filter(level).unwrap().to_string().split(',').map(ToOwned::to_owned).collect()
        };
        let found = directives("info,openraft=debug");
        assert!(found.contains(&"openraft=debug".to_owned()), "{found:?}");
        assert!(!found.contains(&"openraft=error".to_owned()), "{found:?}");
    }
}
