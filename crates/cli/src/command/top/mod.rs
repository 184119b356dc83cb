//! `lockstep top`: the cluster, live.

mod keys;
mod source;
mod terminal;
mod window;

use crate::context::{Context, now};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::stdout_look;
use crate::render::top::{Outage, Picture};
use crate::view::{Freshness, Overview};
use futures_util::StreamExt as _;
use keys::Key;
use source::Source;
use std::io;
use std::time::Duration;
use terminal::Terminal;
use tokio::signal::unix::{SignalKind, signal};
use window::Window;

/// Between two readings, and between two redraws if nothing else happens.
const INTERVAL: Duration = Duration::from_secs(1);

/// An older picture is stale, even if the reading under way has not failed yet.
const FRESH_MS: u64 = 10_000;

/// Arrow keys, Page Up, Page Down, Home and End scroll; q quits. Without a terminal, it prints one picture.
#[derive(clap::Args, Debug)]
pub(crate) struct Arguments {
    /// Print one picture and exit
    #[arg(long)]
    once: bool,
}

pub(crate) async fn run(arguments: &Arguments, context: &Context) -> Result<Exit, Failure> {
    let mut source = Source::new(context.options()?);
    let overview = source.read().await?;
    if arguments.once || !context.output.is_table() || !Terminal::is_available() {
        context.output.print(&overview, |look| Picture::of(&overview, None, look).text())?;
        return Ok(if overview.status.freshness == Freshness::Stale { Exit::NoQuorum } else { Exit::Ok });
    }
    let ended = show_live(source, overview).await;
    ended
        .map(|()| Exit::Ok)
        .map_err(|error| Failure::new(Exit::Failed, format!("cannot use the terminal: {error}")))
}

async fn show_live(source: Source, mut overview: Overview) -> io::Result<()> {
    // Before the terminal is changed: from then on, no signal may end the process without restoring it.
    let (mut interrupted, mut terminated) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
    let (mut hung_up, mut quit) = (signal(SignalKind::hangup())?, signal(SignalKind::quit())?);
    let mut resized = signal(SignalKind::window_change())?;
    let mut terminal = Terminal::enter()?;
    let mut keys = keys::pressed();
    // A stream keeps its reading under way while keys are handled.
    let mut readings = std::pin::pin!(futures_util::stream::unfold(source, async |mut source| {
        tokio::time::sleep(INTERVAL).await;
        Some((source.read().await, source))
    }));
    let (mut window, mut failure) = (Window::default(), None::<Failure>);
    loop {
        let (look, now) = (stdout_look(), now());
        let is_overdue = now.since_ms(overview.status.asked_at) > FRESH_MS;
        let reason = failure.as_ref().map(|failure| failure.message.as_str());
        let outage =
            reason.or(is_overdue.then_some("the agents are slow to answer")).map(|reason| Outage { reason, now });
        let size = crossterm::terminal::size()?;
        terminal.draw(window.cut(&Picture::of(&overview, outage, look), size.1.into(), look), size)?;
        tokio::select! {
            Some(reading) = readings.next() => failure = reading.map(|newer| overview = newer).err(),
            key = keys.recv() => match key {
                Some(Key::Scroll(scroll)) => window.scroll(scroll),
                Some(Key::Redraw) => terminal.forget(),
                Some(Key::Quit) | None => return Ok(()),
            },
            _ = resized.recv() => {}
            () = tokio::time::sleep(INTERVAL) => {}
            _ = interrupted.recv() => return Ok(()),
            _ = terminated.recv() => return Ok(()),
            _ = hung_up.recv() => return Ok(()),
            _ = quit.recv() => return Ok(()),
        }
    }
}
