//! `docs/reference/settings.md` is written from the table of settings, by `cargo xtask fix`.

use super::{Config, Form, Section, Setting, flag, variable};
use std::fmt::Write as _;

const INTRODUCTION: &str = "\
# Settings of an agent

<!-- Generated from crates/agent/src/config/settings.rs by `cargo xtask fix`. Do not edit. -->

A setting has the same name everywhere: `database.dsn` is the key `dsn` in the table `[database]` of the configuration file (TOML), the
flag `--database-dsn` of `lockstep agent`, and the environment variable `LOCKSTEP_DATABASE_DSN`. Flags win over the environment, the
environment over the file, and the file over defaults. `lockstep config print` shows the result, without secrets.

Durations have a unit, e.g. `500ms`, `10s` or `24h`. Lists are arrays in the file, and separated by commas elsewhere. A secret can be kept
in a file of its own, which the second key names. A key that ends in `_command` is a [command that prints the secret](../operate/connections.md#passwords-that-change).
File names are relative to the directory of the configuration file.
";

fn page() -> String {
    let mut page = INTRODUCTION.to_owned();
    for Section { prefix, about, settings } in Config::SECTIONS {
        let title =
            if prefix.is_empty() { "Agent".to_owned() } else { format!("`[{}]`", prefix.trim_end_matches('.')) };
        let _ = write!(page, "\n## {title}\n\n{about}\n\n| setting | value | default | |\n|---|---|---|---|\n");
        for setting in *settings {
            let _ = writeln!(page, "{}", row(setting));
        }
    }
    page
}

fn row(setting: &Setting) -> String {
    let keys: Vec<String> = setting.keys().map(|key| format!("`{key}`")).collect();
    let value = match setting.form {
        Form::Text(placeholder) => placeholder.to_lowercase().replace('|', ", "),
        Form::Switch => "true, false".to_owned(),
        Form::Secret => "secret".to_owned(),
    };
    let default = match setting.default {
        None if setting.is_required => "**required**".to_owned(),
        None | Some("") => String::new(),
        Some(default) => format!("`{default}`"),
    };
    format!("| {} | {value} | {default} | {} |", keys.join(" or "), setting.help)
}

#[test]
fn the_reference_page_is_up_to_date() {
    crate::reference::check("reference/settings.md", &page());
}

#[test]
fn a_setting_has_one_name_everywhere() {
    assert_eq!(
        (flag("database.dsn_file"), variable("database.dsn_file")),
        ("database-dsn-file".into(), "LOCKSTEP_DATABASE_DSN_FILE".into())
    );
}
