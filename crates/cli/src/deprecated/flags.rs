//! Flags and variables that are accepted, hidden from the help, and answered with a warning.

use crate::context::VARIABLES;
use std::path::PathBuf;

/// The variable that stands for `LOCKSTEP_TOKEN`.
pub(crate) const OPERATOR_TOKEN: &str = "LOCKSTEP_OPERATOR_TOKEN";

/// The variable that stands for `LOCKSTEP_TOKEN_FILE`.
pub(crate) const OPERATOR_TOKEN_FILE: &str = "LOCKSTEP_OPERATOR_TOKEN_FILE";

#[derive(clap::Args, Clone, Debug)]
pub(crate) struct DeprecatedFlags {
    /// Name for the audit log, in commands that take no token
    #[arg(long, value_name = "NAME", env = "LOCKSTEP_ACTOR", global = true, hide = true)]
    pub(crate) actor: Option<String>,
    /// The same as --token
    #[arg(long, value_name = "TOKEN", global = true, hide = true)]
    pub(crate) operator_token: Option<String>,
    /// The same as --token-file
    #[arg(long, value_name = "FILE", global = true, hide = true, conflicts_with = "operator_token")]
    pub(crate) operator_token_file: Option<PathBuf>,
}

impl DeprecatedFlags {
    /// One for each flag or variable that is used.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let is_set = |variable| std::env::var_os(variable).is_some();
        // Pipelines keep their secret under the old name, and pass it on as LOCKSTEP_TOKEN.
        let is_read = |variable| is_set(variable) && !VARIABLES.into_iter().any(is_set);
        let all = [
            (self.actor.is_some(), "--actor (LOCKSTEP_ACTOR)", "the audit log has the name of your token instead"),
            (self.operator_token.is_some(), "--operator-token", "use --token"),
            (self.operator_token_file.is_some(), "--operator-token-file", "use --token-file"),
            (is_read(OPERATOR_TOKEN), OPERATOR_TOKEN, "use LOCKSTEP_TOKEN"),
            (is_read(OPERATOR_TOKEN_FILE), OPERATOR_TOKEN_FILE, "use LOCKSTEP_TOKEN_FILE"),
        ];
        let used = all.into_iter().filter(|(is_used, ..)| *is_used);
        used.map(|(_, name, advice)| format!("warning: {name} is deprecated: {advice}")).collect()
    }
}
