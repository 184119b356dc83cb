//! How a project shows that its migrate command uses the throwaway database, if Lockstep does not know that command.

/// The flags of `init` and `change capture` for the keys `probe` and `migrate_is_safe`.
#[derive(clap::Args, Debug)]
pub(crate) struct ProbeFlags {
    /// A shell command that connects as the migrate command does, and only reads. A capture runs it first. Lockstep has its own for
    /// the frameworks that `init` detects
    #[arg(long, value_name = "COMMAND")]
    probe: Option<String>,
    /// State that the migrate command uses no database but the one that Lockstep gives it, so that it needs no probe
    #[arg(long, conflicts_with = "probe")]
    pub(crate) migrate_is_safe: bool,
}

impl ProbeFlags {
    /// The probe's program and arguments. Empty without the flag.
    pub(crate) fn words(&self) -> Vec<String> {
        self.probe.iter().flat_map(|line| ["sh", "-c", line]).map(str::to_owned).collect()
    }
}
