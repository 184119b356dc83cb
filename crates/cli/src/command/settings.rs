//! A flag for every setting of an agent, made from its table of settings. The agent itself reads file and environment, so that its
//! errors can name where a value comes from.

use crate::failure::Failure;
use clap::{Arg, ArgMatches, FromArgMatches};
use lockstep_agent::Config;
use lockstep_agent::config::{self, Form, Section, Setting};
use std::path::PathBuf;

/// What the command line sets.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Settings {
    /// The configuration file.
    config: Option<PathBuf>,
    /// Key and value of each flag.
    flags: Vec<(String, String)>,
}

impl Settings {
    /// The configuration from file, environment and flags. Warnings go to stderr.
    pub(crate) fn load(self) -> Result<Config, Failure> {
        // Variables that are not valid text cannot be settings.
        let environment = std::env::vars_os()
            .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)));
        let loaded = Config::load(self.config.as_deref(), environment, self.flags)
            .map_err(|error| Failure::usage(error.to_string()))?;
        loaded.warnings.iter().for_each(|warning| eprintln!("warning: {warning}"));
        Ok(loaded.config)
    }
}

impl FromArgMatches for Settings {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let keys = Config::SECTIONS.iter().flat_map(|section| section.settings).flat_map(Setting::keys);
        let given = |key: &str| Some((key.to_owned(), matches.get_one::<String>(key)?.clone()));
        Ok(Self { config: matches.get_one("config").cloned(), flags: keys.filter_map(given).collect() })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl clap::Args for Settings {
    fn augment_args(command: clap::Command) -> clap::Command {
        let config = Arg::new("config")
            .long("config")
            .short('c')
            .value_name("FILE")
            .env("LOCKSTEP_CONFIG")
            .value_parser(clap::value_parser!(PathBuf))
            .help(
                "Configuration file (TOML). Every flag below is also a key in it, and an environment variable: \
                   `--database-dsn` is `LOCKSTEP_DATABASE_DSN`",
            );
        Config::SECTIONS.iter().fold(command.arg(config), |command, section| command.args(flags(section)))
    }

    fn augment_args_for_update(command: clap::Command) -> clap::Command {
        Self::augment_args(command)
    }
}

fn flags(section: &'static Section) -> impl Iterator<Item = Arg> {
    let heading = match section.prefix {
        "" => "Agent",
        prefix => prefix.trim_end_matches('.'),
    };
    let file = |key| flag(key).value_name("FILE").help("File that holds the same secret.");
    let command = |key| flag(key).value_name("COMMAND").help("Shell command that prints the same secret.");
    let all = move |setting: &Setting| {
        let others = setting.file_key.map(file).into_iter().chain(setting.command_key.map(command));
        std::iter::once(value(setting)).chain(others)
    };
    section.settings.iter().flat_map(all).map(move |arg| arg.help_heading(heading))
}

fn value(setting: &Setting) -> Arg {
    let default = setting.default.filter(|default| !default.is_empty());
    let default = default.map(|default| format!(" [default: {default}]")).unwrap_or_default();
    let help = format!("{}{default}", setting.help);
    let arg = flag(setting.key).help(help.clone());
    match setting.form {
        Form::Text(placeholder) => arg.value_name(placeholder),
        Form::Secret => arg
            .value_name("SECRET")
            .help(format!("{help} Other users of this machine can see flags: prefer a file.")),
        Form::Switch => {
            arg.value_name("true|false").num_args(0..=1).require_equals(true).default_missing_value("true")
        }
    }
}

/// Clap keeps names for as long as the program runs.
fn flag(key: &'static str) -> Arg {
    Arg::new(key).long(&*config::flag(key).leak())
}

#[cfg(test)]
mod tests {
    use super::Settings;
    use clap::{Args, FromArgMatches};

    #[test]
    fn flags_become_keys() {
        let command = Settings::augment_args(clap::Command::new("agent"));
        let line = "agent -c a.toml --database-dsn-file d --cluster-bootstrap --cluster-replace=false --cluster-join a:1,b:2";
        let matches = command.get_matches_from(line.split_whitespace());
        let settings = Settings::from_arg_matches(&matches).unwrap();
        assert_eq!(settings.config.unwrap().to_str(), Some("a.toml"));
        let flags: Vec<String> = settings.flags.iter().map(|(key, value)| format!("{key}={value}")).collect();
        assert_eq!(
            flags,
            ["database.dsn_file=d", "cluster.bootstrap=true", "cluster.join=a:1,b:2", "cluster.replace=false"]
        );
    }
}
