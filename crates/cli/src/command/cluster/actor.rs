//! Whom the audit log names for a command that needs no token, because it works on an agent's data directory.

#[derive(clap::Args, Debug)]
pub(super) struct Actor {
    /// Name for the audit log. Default: your user name
    #[arg(long, value_name = "NAME", env = "LOCKSTEP_ACTOR")]
    actor: Option<String>,
}

impl Actor {
    pub(super) fn name(self) -> String {
        let user = || ["SUDO_USER", "USER", "LOGNAME"].into_iter().find_map(|name| std::env::var(name).ok());
        self.actor.or_else(user).unwrap_or_else(|| "the owner of the data directory".to_owned())
    }
}
