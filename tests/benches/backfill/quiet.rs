//! The column is filled while nobody else uses the server, so Lockstep may take every core.

use crate::change::Change;
use crate::ground::Ground;
use crate::markdown::{print_header, print_row};
use crate::options::Options;
use crate::summary::Rounds;
use crate::way::{Way, in_turns};
use anyhow::Result;
use std::time::{Duration, Instant};

/// The agent leaves a core to each session that ran a statement in the last ten seconds, also to the one that loaded the table.
const REST: Duration = Duration::from_secs(12);

#[derive(Clone, Default)]
struct Figures {
    took_s: Rounds,
    rows_per_second: Rounds,
}

pub(crate) async fn run(ground: &mut Ground, options: &Options) -> Result<()> {
    let Options { rows, rounds, .. } = *options;
    println!("\n`{}`", Change::FilledColumn.statement(ground.engine));
    println!("{rows} rows, no application; {rounds} rounds, min / median / max");

    let ways = options.chosen(&[Way::Lockstep, Way::ByHand, Way::Plain]);
    let mut figures = vec![Figures::default(); ways.len()];
    for (position, way) in in_turns(&ways, rounds) {
        let place = ground.place(rows).await?;
        let ready = way.prepare(&place).await?;
        tokio::time::sleep(REST).await;

        let begin = Instant::now();
        let backfill = ready.run(Change::FilledColumn, &place).await?;
        figures[position].took_s.push(begin.elapsed().as_secs_f64());
        if let Some(backfill) = backfill {
            figures[position].rows_per_second.push(rows as f64 / backfill.as_secs_f64());
        }

        drop(ready);
        Change::FilledColumn.verify(&place).await?;
        ground.clear(place).await?;
    }

    print_header(&["", "whole change, s", "backfill, rows/s"]);
    for (way, figures) in ways.iter().zip(&figures) {
        print_row(&[way, &figures.took_s, &figures.rows_per_second]);
    }
    Ok(())
}
