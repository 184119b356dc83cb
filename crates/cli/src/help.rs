//! The first page of `lockstep --help`: the commands of everyday work, then all others in groups.

use crate::arguments::Cli;
use clap::{Command, CommandFactory as _};

/// A command of everyday work is named with its noun.
const GROUPS: [(&str, &[&str]); 5] = [
    (
        "Ship a release",
        &["init", "change capture", "release prepare", "release deployed", "release finish", "release rollback"],
    ),
    ("Watch and operate", &["top", "cluster", "node", "connection", "session"]),
    ("Changes and releases in detail", &["change", "release", "kept", "version"]),
    ("Agents", &["agent", "config", "token"]),
    ("Other", &["demo", "completions", "manual"]),
];

/// The command line, with that page.
pub(crate) fn command() -> Command {
    let command = Cli::command();
    let line = |path: &&str| {
        let found = path.split(' ').try_fold(&command, Command::find_subcommand);
        let about = found.and_then(Command::get_about).map(ToString::to_string).unwrap_or_default();
        format!("  {path:<18}{}\n", about.split(". ").next().unwrap_or_default())
    };
    let groups =
        GROUPS.map(|(title, paths)| format!("{title}:\n{}", String::from_iter(paths.iter().map(line)))).join("\n");
    command.help_template(format!(
        "{{about}}\n\n{{usage-heading}} {{usage}}\n\n{groups}\nOptions:\n{{options}}{{after-help}}"
    ))
}

#[cfg(test)]
mod tests {
    use super::{GROUPS, command};

    #[test]
    fn the_first_page_begins_with_everyday_work_and_has_every_command() {
        let page = command().render_help().to_string();
        let listed = Vec::from_iter(
            page.lines().skip(5).take_while(|line| *line != "Options:").filter(|line| line.starts_with("  ")),
        );
        assert!(listed.iter().all(|line| line.len() > 20 && line.len() <= 100), "{page}");
        assert!(listed[0].starts_with("  init ") && listed[5].starts_with("  release rollback "), "{page}");
        for noun in command().get_subcommands().filter(|noun| !noun.is_hide_set()) {
            assert!(GROUPS.iter().any(|(_, paths)| paths.contains(&noun.get_name())), "{noun} is in no group");
        }
    }
}
