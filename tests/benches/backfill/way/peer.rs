//! Other tools for online schema changes. Each is taken from the `PATH`, and keeps its default batch sizes and timeouts.

use crate::change::{Change, random_score};
use crate::ground::Place;
use anyhow::{Context as _, Result, bail, ensure};
use lockstep_core::Engine;
use std::io::ErrorKind;
use std::process::Stdio;
use tokio::process::Command;

/// A tool that Lockstep is compared with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Peer {
    Reshape,
    PtOnlineSchemaChange,
    GhOst,
}

impl Peer {
    pub(crate) const ALL: [Self; 3] = [Self::Reshape, Self::PtOnlineSchemaChange, Self::GhOst];

    pub(crate) fn supports(self, engine: Engine) -> bool {
        (self == Self::Reshape) == (engine == Engine::Postgres)
    }

    pub(crate) fn program(self) -> &'static str {
        match self {
            Self::Reshape => "reshape",
            Self::PtOnlineSchemaChange => "pt-online-schema-change",
            Self::GhOst => "gh-ost",
        }
    }

    pub(super) fn name(self) -> &'static str {
        if self == Self::Reshape { "Reshape" } else { self.program() }
    }

    /// `None` if the program is not on the `PATH`.
    pub(crate) async fn version(self) -> Result<Option<String>> {
        match Command::new(self.program()).arg("--version").output().await {
            Ok(output) => Ok(Some(String::from_utf8_lossy(&output.stdout).trim().to_owned())),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error).with_context(|| format!("cannot run {}", self.program())),
        }
    }

    /// Makes the change, and removes what the tool needed for it.
    pub(super) async fn run(self, change: Change, place: &Place) -> Result<()> {
        let mut command = Command::new(self.program());
        match self {
            Self::Reshape => reshape(&mut command, change, place)?,
            Self::PtOnlineSchemaChange => pt_online_schema_change(&mut command, change, place),
            Self::GhOst => gh_ost(&mut command, change, place),
        }
        let output = command.current_dir(&place.folder).stdin(Stdio::null()).kill_on_drop(true).output().await?;
        ensure!(
            output.status.success(),
            "{}\n{}{}",
            output.status,
            String::from_utf8_lossy(&output.stdout),
            String::from_utf8_lossy(&output.stderr)
        );
        Ok(())
    }
}

fn reshape(command: &mut Command, change: Change, place: &Place) -> Result<()> {
    let column = match change {
        // With `default` in place of `up`, the server would rewrite the table under its lock.
        Change::FilledColumn => format!(
            "up = '{}'\ncolumn = {{ name = 'score', type = 'int', nullable = false }}",
            random_score(place.engine)
        ),
        Change::NullableColumn => "column = { name = 'remark', type = 'varchar(40)' }".to_owned(),
        other => bail!("{other:?} is not measured with Reshape"),
    };
    let migrations = place.folder.join("migrations");
    std::fs::create_dir(&migrations)?;
    let migration = format!("[[actions]]\ntype = 'add_column'\ntable = 'accounts'\n{column}\n");
    std::fs::write(migrations.join("1_accounts.toml"), migration)?;
    // Not `--url`: an inherited DB_URL would override the flag.
    command.env("DB_URL", &place.dsn).args(["migration", "start", "--complete"]);
    Ok(())
}

fn pt_online_schema_change(command: &mut Command, change: Change, place: &Place) {
    // The version check would call a server on the internet.
    command.args(["--execute", "--no-version-check", "--recursion-method=none"]);
    command.args(["--alter", &change.clause(place.engine)]);
    command.arg(format!("h=127.0.0.1,P={},u=root,D={},t=accounts", place.port, place.database));
}

fn gh_ost(command: &mut Command, change: Change, place: &Place) {
    // The check of metadata locks needs the performance schema, which MariaDB has off by default.
    command.args(["--execute", "--allow-on-master", "--ok-to-drop-table", "--skip-metadata-lock-check"]);
    command.args(["--alter", &change.clause(place.engine)]);
    command.args(["--host=127.0.0.1", "--port", &place.port.to_string(), "--user=root"]);
    command.args(["--database", &place.database, "--table=accounts", "--serve-socket-file=gh-ost.socket"]);
}
