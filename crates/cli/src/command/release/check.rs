//! `lockstep release check`

use super::name;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::stderr_look;
use crate::render;
use lockstep_client::{Client, Kind, view};
use lockstep_core::release::ReleaseName;
use std::time::{Duration, Instant};

/// Between two checks while it waits.
pub(super) const PAUSE: Duration = Duration::from_millis(500);

/// The kind of the warning that no step waits for the release.
const UNPROTECTED: &str = "release_unprotected";

#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// The application, e.g. shop. With a lockstep.toml, leave it out and give only the version
    #[arg(value_name = "APP")]
    app: String,
    /// Its version, e.g. 1.43
    #[arg(id = "release_version", value_name = "VERSION")]
    version: Option<String>,
    /// Ask about an older release [default version: the one that ran before the newest]
    #[arg(long)]
    rollback: bool,
    /// Exit with 4 for a warning too: a database that is not active or has missing or altered objects, a newer version in alembic_version, or a release that counts as gone
    #[arg(long)]
    strict: bool,
    /// Exit with 4 if the release counts as gone, and remaining steps can break it while it runs. `release deployed` protects it again
    #[arg(long, env = "LOCKSTEP_CHECK_PROTECTED")]
    protected: bool,
    /// Wait until it may start, or until --timeout has passed
    #[arg(long)]
    wait: bool,
    /// If it may start, let no step break it for this long, e.g. 30m, or until `release deployed`
    #[arg(long, value_name = "DURATION", value_parser = humantime::parse_duration)]
    hold: Option<Duration>,
}

pub(crate) async fn run(arguments: Arguments, context: &Context) -> Result<Exit, Failure> {
    if arguments.wait && context.has_request_id() {
        return Err(Failure::usage("--request-id is for one request, and --wait may take several"));
    }
    let release = match arguments.version {
        None if !arguments.rollback => name::of_project(&arguments.app, context)?,
        version => ReleaseName { app: arguments.app, version: version.unwrap_or_default() },
    };
    let client = if arguments.wait { context.watching_client().await? } else { context.client().await? };
    let (begun, mut shown) = (Instant::now(), String::new());
    loop {
        let start = check(&client, &release, arguments.hold).await?;
        let may_wait = arguments.wait && context.patience().is_none_or(|patience| begun.elapsed() < patience);
        let is_fatal =
            |warning: &view::Warning| arguments.strict || (arguments.protected && warning.kind == UNPROTECTED);
        let passes = start.blockers.is_empty() && !start.warnings.iter().any(is_fatal);
        let explain_warnings = || {
            if !passes && start.blockers.is_empty() {
                let flag = if arguments.strict { "--strict" } else { "--protected" };
                context.output.say(&format!("{flag} fails the check because of these warnings"));
            }
        };
        if passes || !may_wait {
            context.output.print(&start, |look| render::start(&start, look))?;
            explain_warnings();
            return Ok(if passes { Exit::Ok } else { Exit::Blocked });
        }
        let text = render::start(&start, stderr_look());
        if text != shown {
            context.output.say(&text);
            explain_warnings();
            shown = text;
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Whether the release may start. If so, `hold` reserves its start for that long.
pub(super) async fn check(
    client: &Client,
    release: &ReleaseName,
    hold: Option<Duration>,
) -> Result<view::Start, Failure> {
    let mut start = client.start_blockers(release).await?;
    let Some(time) = hold.filter(|_| start.blockers.is_empty()) else { return Ok(start) };
    match client.reserve_release(&start.release, time).await {
        Ok(_) => {
            start.warnings.retain(|warning| warning.kind != UNPROTECTED);
            Ok(start)
        }
        Err(error) if error.problem().kind == Kind::NotNow => {
            // A step came in between.
            let start = client.start_blockers(release).await?;
            if start.blockers.is_empty() { Err(error.into()) } else { Ok(start) }
        }
        Err(error) => Err(error.into()),
    }
}
