//! `lockstep release add`

use super::Name;
use crate::command::change::{files, known};
use crate::command::took_effect;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use lockstep_core::connection::Login;
use lockstep_core::release::Declaration;
use lockstep_core::session::Compatibility;
use lockstep_planner::source::Change;
use std::path::PathBuf;
use std::time::Duration;

/// Of a folder with more files, the oldest are taken to be in effect.
const NEEDS_MAX: usize = 150;

/// Adding a release again replaces what was declared before, apart from its users.
#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    #[command(flatten)]
    name: Name,
    /// The release's folder of migrations: it needs every change in there
    #[arg(long, value_name = "FOLDER")]
    migrations: Vec<PathBuf>,
    #[command(flatten)]
    flags: DeclarationFlags,
}

/// What a release declares beside its migrations.
#[derive(clap::Args, Debug)]
pub(super) struct DeclarationFlags {
    /// A change that it cannot run without
    #[arg(long, value_name = "CHANGE")]
    needs: Vec<String>,
    /// A change that it can run with and without
    #[arg(long, value_name = "CHANGE")]
    understands: Vec<String>,
    /// All tables and views that it uses, if it shares the database with other applications. Changes of other tables do not wait for it
    #[arg(long, value_name = "TABLE,...", value_delimiter = ',')]
    uses: Vec<String>,
    /// A database user that it connects as. Connections with the application name APP/VERSION need none
    #[arg(long, value_name = "USER")]
    user: Vec<String>,
    /// How long no node may have seen it before it counts as gone, e.g. 2h for an hourly job [default: the agents' clients.gone_after, 15m]
    #[arg(long, value_name = "DURATION", value_parser = humantime::parse_duration)]
    gone_after: Option<Duration>,
    /// How many earlier releases must remain able to run while this is the newest one, for a rollback
    #[arg(long, value_name = "COUNT", default_value_t = 1)]
    keep: u32,
}

impl DeclarationFlags {
    /// The declaration of a release that has these files.
    pub(super) fn declaration(&self, files: &[Change]) -> Declaration {
        let names = files.iter().map(|change| change.name.clone());
        let mut compatibility = of_files(names.filter(|name| !self.understands.contains(name)).collect());
        compatibility.needs.extend(self.needs.iter().cloned());
        compatibility.understands.extend(self.understands.iter().cloned());
        let login = |user: &String| Login { user: user.clone(), application: Login::ANY.to_owned() };
        Declaration {
            compatibility,
            logins: self.user.iter().map(login).collect(),
            gone_after_ms: self.gone_after.map(|time| u64::try_from(time.as_millis()).unwrap_or(u64::MAX)),
            keeps: self.keep,
            uses: self.uses.iter().cloned().collect(),
        }
    }
}

pub(crate) async fn run(arguments: Arguments, context: &Context) -> Result<Exit, Failure> {
    let (files, client) = (files::read(&arguments.migrations, None)?, context.client().await?);
    for change in files.iter().rev().take(NEEDS_MAX) {
        known::refuse_namesake(&client, change).await?;
    }
    let release = arguments.name.release();
    let revision = client.add_release(&release, arguments.flags.declaration(&files)).await?;
    let next = format!("may it start? lockstep release check {release}");
    took_effect(context, "added", format!("release {release}"), revision, &next)
}

/// `names` are in the order in which they are applied.
fn of_files(mut names: Vec<String>) -> Compatibility {
    let needs = names.split_off(names.len().saturating_sub(NEEDS_MAX));
    // Without leading zeros, `999_a` sorts after every later name: a bound there would cover changes that the release has never seen.
    let (covered, listed): (Vec<_>, Vec<_>) = names.into_iter().partition(|old| needs.iter().all(|new| old < new));
    Compatibility {
        knows_up_to: covered.into_iter().max(),
        understands: listed.into_iter().collect(),
        needs: needs.into_iter().collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::{NEEDS_MAX, of_files};

    #[test]
    fn a_release_knows_all_files_of_a_long_folder_and_no_later_one() {
        for width in [1, 5] {
            let name = |number: usize| format!("{number:0width$}_change");
            let compatibility = of_files((1..=1_100).map(name).collect());
            assert_eq!(compatibility.needs.len(), NEEDS_MAX);
            assert!((1..=1_100).all(|number| compatibility.knows(&name(number))));
            assert!((1_101..2_000).all(|number| !compatibility.knows(&name(number))));
        }
    }
}
