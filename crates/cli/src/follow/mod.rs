//! Follows a change until something that was asked for is true of it, time is up, or the operator has seen enough.

mod screen;
mod snapshot;
mod target;

pub(crate) use target::{Target, Verdict, awaits_clients};

use crate::command::change::job;
use crate::command::left_out;
use crate::context::{Context, now};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::talk;
use futures_util::{Stream, StreamExt};
use lockstep_client::{Client, Error, Kind};
use lockstep_core::LogIndex;
use lockstep_core::message::Remedy;
use lockstep_presentation::{sentence, title};
use lockstep_proto::view::Change;
use screen::Screen;
use snapshot::Snapshot;
use std::pin::Pin;
use std::time::Duration;
use tokio::time::Instant;

/// How often ages on the screen are brought up to date.
const REDRAW: Duration = Duration::from_secs(1);

/// How long an agent that was asked right after a submission may not know of the change yet.
const APPEARANCE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long to wait before asking such an agent again.
const APPEARANCE_PAUSE: Duration = Duration::from_millis(100);

type Views = Pin<Box<dyn Stream<Item = Result<Change, Error>> + Send>>;

/// What a follower shows on the way. A missed target is reported in any case.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shows {
    Nothing,
    /// Progress, on stderr.
    Progress,
    /// Progress, and no line for a target that is reached: the caller reports the result.
    OnlyProgress,
    /// Progress for people; each state as data for programs.
    States,
}

/// A change that is followed.
pub(crate) struct Follow<'a> {
    pub(crate) name: &'a str,
    pub(crate) target: Target,
    /// True when it was submitted just now: an agent that lags may not know it yet. The caller is also the one to run its jobs, so
    /// one that it cannot run ends the wait.
    pub(crate) is_new: bool,
    /// What it shows on the way.
    pub(crate) shows: Shows,
}

/// Why a watch has ended.
enum End {
    Exit(Exit),
    /// The change waits for the job with this name.
    Job(String),
}

impl Follow<'_> {
    /// Follows the change, and says how it ended.
    pub(crate) async fn run(&self, context: &Context) -> Result<Exit, Failure> {
        let client = context.watching_client().await?;
        let mut screen = Screen::new(context.output.is_quiet() || !self.shows_progress(context));
        loop {
            let ended = self.watch(context, &client, &mut screen).await;
            screen.clear();
            let job = match ended? {
                End::Exit(exit) => return Ok(exit),
                End::Job(job) => job,
            };
            let ran = tokio::select! {
                ran = job::run_captured(&job, context) => ran?,
                _ = tokio::signal::ctrl_c() => Some(self.detach(context, &mut screen)),
            };
            match ran {
                Some(Exit::Ok) => {}
                Some(exit) => return Ok(exit),
                None => {
                    let remedy = Remedy::RunJob { job: &job };
                    talk(&format!(
                        "{} waits for job {job}\nhint: run `{remedy}`, then repeat this command",
                        self.name
                    ));
                    return Ok(Exit::Blocked);
                }
            }
        }
    }

    async fn watch(&self, context: &Context, client: &Client, screen: &mut Screen) -> Result<End, Failure> {
        let mut views = views(client, self.name);
        let mut newest: Option<Change> = None;
        let appears_until = Instant::now() + APPEARANCE_TIMEOUT;
        let mut redraw = tokio::time::interval(REDRAW);
        // One listener for the whole time: between two there would be a moment in which the signal is lost.
        let mut interrupted = std::pin::pin!(tokio::signal::ctrl_c());
        loop {
            tokio::select! {
                next = views.next() => match next {
                    Some(Ok(mut view)) => {
                        self.print(context, &view)?;
                        view.gate = view.gate.map(|gate| gate.by_clock(now()));
                        if let Some(job) = target::awaited_job(&view).filter(|_| self.is_new) {
                            return Ok(End::Job(job.to_owned()));
                        }
                        if let Some(exit) = self.judge(context, client, &view, screen).await {
                            return Ok(End::Exit(exit));
                        }
                        screen.show(&Snapshot::of(&view, now()));
                        newest = Some(view);
                    }
                    Some(Err(error)) if self.may_appear(&error, newest.as_ref(), appears_until) => {
                        tokio::time::sleep(APPEARANCE_PAUSE).await;
                        views = self::views(client, self.name);
                    }
                    Some(Err(error)) => return Err(self.lost(error)),
                    None => return Err(self.ended()),
                },
                _ = redraw.tick() => newest.iter().for_each(|view| screen.show(&Snapshot::of(view, now()))),
                () = context.timed_out() => return self.out_of_time(context, screen).await.map(End::Exit),
                _ = &mut interrupted => return Ok(End::Exit(self.detach(context, screen))),
            }
        }
    }

    fn shows_progress(&self, context: &Context) -> bool {
        match self.shows {
            Shows::Nothing => false,
            Shows::Progress | Shows::OnlyProgress => true,
            Shows::States => context.output.is_table(),
        }
    }

    fn may_appear(&self, error: &Error, newest: Option<&Change>, until: Instant) -> bool {
        self.is_new && newest.is_none() && error.kind() == Kind::NotFound && Instant::now() < until
    }

    fn print(&self, context: &Context, view: &Change) -> Result<(), Failure> {
        if self.shows != Shows::States || context.output.is_table() {
            return Ok(());
        }
        context.output.print_next(view, |_| String::new())
    }

    async fn judge(&self, context: &Context, client: &Client, view: &Change, screen: &mut Screen) -> Option<Exit> {
        let exit = match self.target.verdict(view) {
            Verdict::Open => return None,
            Verdict::Reached => Exit::Ok,
            Verdict::Missed => Exit::Failed,
        };
        screen.clear();
        if exit != Exit::Ok || self.shows != Shows::OnlyProgress {
            let is_everywhere = !view.status.is_final() || !left_out::exists(client).await;
            context.output.say(&snapshot::ending(view, self.target, is_everywhere));
        }
        Some(exit)
    }

    /// Asks once more: a silent watch may mean that nothing has happened, or that its agent cannot answer.
    async fn out_of_time(&self, context: &Context, screen: &mut Screen) -> Result<Exit, Failure> {
        screen.clear();
        let client = context.last_client().await?;
        let mut view = client.change(self.name).await.map_err(|error| self.lost(error))?;
        if self.target.verdict(&view) != Verdict::Open {
            self.print(context, &view)?;
        }
        view.gate = view.gate.map(|gate| gate.by_clock(now()));
        if let Some(exit) = self.judge(context, &client, &view, screen).await {
            return Ok(exit);
        }
        let snapshot = Snapshot::of(&view, now());
        let title = title(self.name, view.release.as_deref());
        talk(&format!("not yet {}: {title}: {}", self.target, snapshot.dated_headline(now())));
        context.output.say(&sentence!(ShowBlockers { name: self.name }));
        Ok(if snapshot.is_blocked { Exit::Blocked } else { Exit::NotYet })
    }

    fn detach(&self, context: &Context, screen: &mut Screen) -> Exit {
        screen.clear();
        context.output.say(&sentence!(Detached { name: self.name }));
        Exit::NotYet
    }

    fn lost(&self, error: Error) -> Failure {
        let failure = Failure::from(error);
        match failure.exit {
            Exit::NoQuorum => failure.hint(sentence!(WatchAfterOutage { name: self.name })),
            _ => failure,
        }
    }

    fn ended(&self) -> Failure {
        Failure::new(Exit::Failed, format!("the agent ended the watch of {} before it was at its end", self.name))
            .hint(sentence!(WatchAgain { name: self.name }))
    }
}

fn views(client: &Client, name: &str) -> Views {
    Box::pin(client.watch_change(name, LogIndex(0)).into_stream())
}

#[cfg(test)]
mod tests;
