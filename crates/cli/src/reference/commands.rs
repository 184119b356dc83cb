//! `docs/reference/commands.md`, from the definitions that `--help` prints.

use super::{check, row};
use crate::arguments::Cli;
use clap::{Arg, Command, CommandFactory};
use lockstep_agent::Config;
use lockstep_agent::config::Setting;

const INTRODUCTION: &str = "\
# Commands

<!-- Generated from the help texts in crates/cli by `cargo xtask fix`. Do not edit. -->

`lockstep COMMAND --help` prints the same texts, and so do the [man pages](../start/install.md#man-pages-and-completions). See also the
[exit codes](errors.md#exit-codes).

";

fn page() -> String {
    let mut program = Cli::command().disable_help_subcommand(true);
    program.build();
    let global = table(program.get_arguments().filter(|argument| argument.is_global_set()));
    let sections: String = visible(&program).map(|command| section(command, 2)).collect();
    format!(
        "{INTRODUCTION}{}\n## Global options\n\nEvery command takes these.\n{global}{sections}",
        index(&program)
    )
}

fn visible(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|command| !command.is_hide_set())
}

/// With the names of the commands above it, e.g. `lockstep change apply`.
fn name(command: &Command) -> &str {
    command.get_bin_name().expect("the program's command was built")
}

fn about(command: &Command) -> String {
    command.get_about().unwrap_or_else(|| panic!("{} has no help text", name(command))).to_string()
}

/// Links to the commands below this one.
fn index(command: &Command) -> String {
    let rows = visible(command).map(|command| {
        row(&[&format!("[`{}`](#{})", command.get_name(), name(command).replace(' ', "-")), &about(command)])
    });
    format!("| command | what it does |\n|---|---|\n{}", rows.collect::<String>())
}

fn section(command: &Command, level: usize) -> String {
    let about = command.get_long_about().map_or_else(|| about(command), ToString::to_string);
    let head = format!("\n{} {}\n\n{}.\n", "#".repeat(level), name(command), about.trim_end_matches('.'));
    if command.has_subcommands() {
        let sections: String = visible(command).map(|command| section(command, level + 1)).collect();
        return format!("{head}\n{}{sections}", index(command));
    }
    let own = command.get_arguments().filter(|argument| !argument.is_global_set() && argument.get_id() != "help");
    let (settings, own): (Vec<&Arg>, Vec<&Arg>) = own.partition(|argument| is_setting(command, argument));
    let settings = if settings.is_empty() { "" } else { "\nEvery [setting](settings.md) is a flag too.\n" };
    let usage = command.clone().render_usage();
    format!("{head}\n```text\n{usage}\n```\n{}{settings}", table(own.into_iter()))
}

/// Settings have a page of their own. They come with `--config`; elsewhere `--name` is an ordinary option.
fn is_setting(command: &Command, argument: &Arg) -> bool {
    let mut keys = Config::SECTIONS.iter().flat_map(|section| section.settings).flat_map(Setting::keys);
    command.get_arguments().any(|argument| argument.get_id() == "config")
        && keys.any(|key| argument.get_id() == key)
}

fn table<'a>(arguments: impl Iterator<Item = &'a Arg>) -> String {
    let rows: String = arguments
        .filter(|argument| !argument.is_hide_set())
        .map(|argument| {
            let short = argument.get_short().map(|short| format!("`-{short}`, ")).unwrap_or_default();
            row(&[&format!("{short}`{argument}`"), &meaning(argument)])
        })
        .collect();
    if rows.is_empty() { rows } else { format!("\n| argument | meaning |\n|---|---|\n{rows}") }
}

fn meaning(argument: &Arg) -> String {
    let help = argument.get_long_help().or(argument.get_help());
    let mut text = help.unwrap_or_else(|| panic!("{argument} has no help text")).to_string();
    if let Some(variable) = argument.get_env() {
        text += &format!(" [env: {}]", variable.display());
    }
    if !argument.get_action().takes_values() {
        return text;
    }
    if let Some(default) = argument.get_default_values().first().filter(|_| !argument.is_hide_default_value_set())
    {
        text += &format!(" [default: {}]", default.display());
    }
    for value in argument.get_possible_values().iter().filter(|value| !value.is_hide_set()) {
        let help = value.get_help().map(|help| format!(": {help}")).unwrap_or_default();
        text += &format!("<br>`{}`{help}", value.get_name());
    }
    text
}

#[test]
fn the_reference_page_is_up_to_date() {
    check("commands.md", &page());
}
