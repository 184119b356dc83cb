//! A change is made in each way while the application works.

use crate::application::Application;
use crate::change::Change;
use crate::ground::{Ground, Place};
use crate::latency::{Seen, print_failures};
use crate::machine::load_average;
use crate::markdown::{print_header, print_row};
use crate::options::Options;
use crate::replica::Lag;
use crate::stalls::Waits;
use crate::summary::Rounds;
use crate::way::{Way, in_turns};
use anyhow::{Context as _, Result};
use futures_util::future::OptionFuture;
use std::cell::Cell;
use std::time::Duration;
use tokio::time::Instant;

/// Traffic that fills caches and connections before anything counts.
const WARM_UP: Duration = Duration::from_secs(2);

/// One way in one round.
struct Measurement {
    before: Seen,
    during: Seen,
    took: Duration,
    /// The part of `took` that went into batches, if the way reports it.
    backfill: Option<Duration>,
    lag: Option<Duration>,
    waits: Waits,
}

/// One row of the table.
#[derive(Clone, Default)]
struct Figures {
    took_s: Rounds,
    backfill_s: Rounds,
    p99_ms: Rounds,
    worst_ms: Rounds,
    lag_s: Rounds,
    failures: Vec<String>,
}

impl Figures {
    fn push(&mut self, seen: Seen) {
        self.p99_ms.push(seen.p99_ms);
        self.worst_ms.push(seen.worst_ms);
        self.failures.extend(seen.failures);
    }
}

pub(crate) async fn run(ground: &mut Ground, change: Change, ways: &[Way], options: &Options) -> Result<()> {
    let Options { rows, rate, rounds, .. } = *options;
    println!("\n`{}`", change.statement(ground.engine));
    println!("{rows} rows, {rate} transactions/s; {rounds} rounds, min / median / max");

    let mut figures = vec![Figures::default(); ways.len()];
    let mut unchanged = Figures::default();
    for (position, way) in in_turns(ways, rounds) {
        let place = ground.place(rows).await?;
        let Measurement { before, during, took, backfill, lag, waits } =
            measure(&place, change, way, options).await.context(way)?;
        ground.clear(place).await?;
        let Seen { p99_ms, worst_ms, worst_after, .. } = during;
        eprintln!(
            "  {way}: {took:.1?}, p99 {p99_ms:.1} ms, longest {worst_ms:.1} ms after {worst_after:.1?}; {}; stalls: {waits:?}",
            load_average()
        );
        unchanged.push(before);
        figures[position].push(during);
        figures[position].took_s.push(took.as_secs_f64());
        lag.iter().for_each(|lag| figures[position].lag_s.push(lag.as_secs_f64()));
        if let Some(backfill) = backfill {
            figures[position].backfill_s.push(backfill.as_secs_f64());
        }
    }

    let names = ways.iter().map(Way::to_string).chain(["no change".to_owned()]);
    let table: Vec<(String, Figures)> = names.zip(figures.into_iter().chain([unchanged])).collect();
    print_header(&[
        "",
        "whole change, s",
        "backfill, s",
        "p99, ms",
        "longest wait, ms",
        "replica lag, s",
        "failed statements",
    ]);
    for (name, Figures { took_s, backfill_s, p99_ms, worst_ms, lag_s, failures }) in &table {
        print_row(&[name, took_s, backfill_s, p99_ms, worst_ms, lag_s, &failures.len()]);
    }
    for (name, figures) in &table {
        print_failures(name, &figures.failures);
    }
    Ok(())
}

async fn measure(place: &Place, change: Change, way: Way, options: &Options) -> Result<Measurement> {
    let lag = Lag::of(place).await?;
    let ready = way.prepare(place).await?;
    let application = Application::start(place, options).await?;
    tokio::time::sleep(WARM_UP).await;
    let before = Instant::now();
    tokio::time::sleep(options.before).await;

    let begin = Instant::now();
    let is_done = Cell::new(false);
    let work = async {
        let backfill = ready.run(change, place).await;
        is_done.set(true);
        (backfill, Instant::now())
    };
    let watch = OptionFuture::from(lag.as_ref().map(|lag| lag.worst(|| is_done.get())));
    let ((backfill, end), lag) = tokio::join!(work, watch);
    let (backfill, lag) = (backfill?, lag.transpose()?);
    let waits = application.sampler().within(begin, end).await;
    let samples = application.finish().await?;
    if way != Way::Paused {
        change.verify(place).await?;
    }
    Ok(Measurement {
        before: samples.within(before, begin),
        during: samples.within(begin, end),
        took: end - begin,
        backfill,
        lag,
        waits,
    })
}
