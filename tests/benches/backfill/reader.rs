//! Somebody holds the table in an open transaction while a nullable column is added.

use crate::application::Application;
use crate::change::Change;
use crate::durations::milliseconds;
use crate::ground::{Ground, Place};
use crate::latency::print_failures;
use crate::markdown::{print_header, print_row};
use crate::options::Options;
use crate::summary::Rounds;
use crate::way::{Way, in_turns};
use anyhow::{Context as _, Result};
use lockstep_database::plain;
use std::time::Duration;
use tokio::time::Instant;

/// Few, so that a tool that copies the table first still meets the reader.
const ROWS: u64 = 10_000;

/// Traffic before the reader begins.
const WARM_UP: Duration = Duration::from_secs(1);

/// From the reader's first statement to the change.
const HEAD_START: Duration = Duration::from_millis(500);

/// One row of the table.
#[derive(Clone, Default)]
struct Figures {
    worst_ms: Rounds,
    /// From the reader's end to the change's.
    delay_ms: Rounds,
    failures: Vec<String>,
}

pub(crate) async fn run(ground: &mut Ground, ways: &[Way], options: &Options) -> Result<()> {
    let Options { holding, rate, rounds, .. } = *options;
    println!("\n`{}`", Change::NullableColumn.statement(ground.engine));
    println!(
        "a reader holds the table for {holding:?}, {rate} transactions/s; {rounds} rounds, min / median / max"
    );

    let mut figures = vec![Figures::default(); ways.len()];
    for (position, way) in in_turns(ways, rounds) {
        let place = ground.place(ROWS).await?;
        measure(&place, way, options, &mut figures[position]).await.context(way)?;
        ground.clear(place).await?;
    }

    print_header(&["", "longest wait, ms", "done after the reader, ms", "failed statements"]);
    for (way, Figures { worst_ms, delay_ms, failures }) in ways.iter().zip(&figures) {
        print_row(&[way, worst_ms, delay_ms, &failures.len()]);
    }
    for (way, figures) in ways.iter().zip(&figures) {
        print_failures(way, &figures.failures);
    }
    Ok(())
}

async fn measure(place: &Place, way: Way, options: &Options, figures: &mut Figures) -> Result<()> {
    let ready = way.prepare(place).await?;
    let reader = plain::connect(place.engine, &place.dsn).await?;
    let application = Application::start(place, options).await?;
    tokio::time::sleep(WARM_UP).await;

    let begin = Instant::now();
    reader.batch("BEGIN").await?;
    reader.query("SELECT count(*) FROM accounts WHERE id < 1000", &[]).await?;
    let holding = async {
        tokio::time::sleep_until(begin + options.holding).await;
        let released = Instant::now();
        reader.batch("COMMIT").await?;
        anyhow::Ok(released)
    };
    let changing = async {
        tokio::time::sleep(HEAD_START).await;
        ready.run(Change::NullableColumn, place).await?;
        anyhow::Ok(Instant::now())
    };
    let (released, changed) = tokio::try_join!(holding, changing)?;

    let seen = application.finish().await?.within(begin, released.max(changed));
    figures.worst_ms.push(seen.worst_ms);
    figures.delay_ms.push(milliseconds(changed.saturating_duration_since(released)));
    figures.failures.extend(seen.failures);
    Change::NullableColumn.verify(place).await
}
