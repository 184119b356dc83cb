//! The released interfaces that are private to the program. `tests/interfaces/` has the others.

#[path = "../../tests/interfaces/released.rs"]
mod released;

use super::errors::{failure, refusals};
use crate::arguments::Cli;
use clap::{Arg, ArgAction, Command, CommandFactory};
use lockstep_client::Problem;
use lockstep_core::Engine;
use lockstep_core::command::Role;
use lockstep_proto::reason::{DOMAIN, Reason};
use lockstep_proto::status;
use released::Facts;
use serde::de::DeserializeOwned;
use std::any::TypeId;
use std::str::FromStr;

#[test]
fn interface_snapshot_of_command_line() {
    let mut program = Cli::command().disable_help_subcommand(true);
    program.build();
    let mut facts = Facts::new();
    add_command(&mut facts, "lockstep", &program, None);
    released::check("commands", &facts);
}

/// An alias counts like a name.
fn add_command(facts: &mut Facts, path: &str, command: &Command, parent: Option<&Command>) {
    facts.insert(format!("{path} is a {}", if command.has_subcommands() { "group" } else { "command" }));
    let is_inherited = |argument: &Arg| {
        let mut above = parent.into_iter().flat_map(Command::get_arguments);
        argument.is_global_set() && above.any(|above| above.get_id() == argument.get_id())
    };
    for argument in command.get_arguments().filter(|argument| !is_inherited(argument)) {
        let names = names(argument);
        for name in &names {
            facts.extend(properties(argument).iter().map(|property| format!("{path} {name} {property}")));
        }
        if argument.is_required_set() {
            facts.insert(format!("{path} ! requires {}", names[0]));
        }
    }
    for inner in command.get_subcommands() {
        for name in inner.get_all_aliases().chain([inner.get_name()]) {
            add_command(facts, &format!("{path} {name}"), inner, Some(command));
        }
    }
}

fn names(argument: &Arg) -> Vec<String> {
    let long = argument.get_long().into_iter().chain(argument.get_all_aliases().unwrap_or_default());
    let short = argument.get_short().into_iter().chain(argument.get_all_short_aliases().unwrap_or_default());
    let position = argument.get_index().map(|position| format!("${position}"));
    long.map(|name| format!("--{name}")).chain(short.map(|name| format!("-{name}"))).chain(position).collect()
}

fn properties(argument: &Arg) -> Vec<String> {
    let counts = argument.get_num_args().expect("the program's command was built");
    let properties = [
        (counts.min_values() == 0, "stands alone"),
        (counts.takes_values(), "takes a value"),
        (matches!(argument.get_action(), ArgAction::Append | ArgAction::Count), "may repeat"),
        (argument.is_global_set(), "is global"),
    ];
    let mut properties: Vec<String> =
        properties.iter().filter(|(holds, _)| *holds).map(|(_, text)| (*text).to_owned()).collect();
    properties.extend(argument.get_env().map(|variable| format!("variable {}", variable.display())));
    if counts.takes_values() {
        properties.extend(argument.get_value_delimiter().map(|delimiter| format!("splits at {delimiter}")));
        properties
            .extend(argument.get_default_values().iter().map(|value| format!("default {}", value.display())));
        let listed = argument.get_possible_values();
        let listed = listed.iter().flat_map(|value| value.get_name_and_aliases().map(str::to_owned));
        let values = listed.chain(words::<Engine>(argument)).chain(words::<Role>(argument));
        properties.extend(values.map(|value| format!("= {value}")));
    }
    properties
}

/// The values of an argument of this type. Clap does not know those of a type that parses itself.
fn words<T: DeserializeOwned + FromStr + 'static>(argument: &Arg) -> Vec<String> {
    if argument.get_value_parser().type_id() != TypeId::of::<T>() {
        return Vec::new();
    }
    // Serde lists all variants when it meets an unknown one.
    let error = serde_json::from_str::<T>("\"?\"").err().expect("it is no variant").to_string();
    error.split('`').filter(|word| word.parse::<T>().is_ok()).map(str::to_owned).collect()
}

#[test]
fn interface_snapshot_of_exit_codes_and_reasons() {
    let mut facts = Facts::from([format!("domain {DOMAIN}")]);
    for item in syn::parse_file(include_str!("../exit.rs")).unwrap().items {
        let syn::Item::Enum(exit) = item else { continue };
        for variant in exit.variants {
            let code = quote::ToTokens::to_token_stream(&variant.discriminant.expect("codes are explicit").1);
            facts.insert(format!("exit {code} {}", variant.ident));
        }
    }

    let failures = Reason::ALL.iter().copied().map(failure);
    for status in failures.chain(refusals().iter().map(status::from_refusal)) {
        let problem = Problem::from_status(&status);
        let (reason, exit) = (&problem.reason, crate::failure::exit(&problem));
        facts.insert(format!("{reason} status {:?}", status.code()));
        facts.insert(format!("{reason} exit {}", exit as u8));
        facts.insert(format!("{reason} retryable {}", problem.retryable()));
        facts.extend(problem.metadata.keys().map(|key| format!("{reason} metadata {key}")));
    }
    released::check("errors", &facts);
}
