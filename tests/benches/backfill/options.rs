//! What the command line sets.

use crate::way::{Peer, Way};
use anyhow::{Context, Result, bail, ensure};
use lockstep_core::Engine;
use std::time::Duration;

/// What there is to measure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    /// The column is added while an application works.
    Fill,
    /// The same with three columns, on PostgreSQL.
    Three,
    /// One column with nobody else there, and no throttle.
    Quiet,
    /// Somebody holds the table in an open transaction.
    Reader,
    /// A table is copied, on MariaDB or MySQL.
    Copy,
}

/// `--only fill|three|quiet|reader|copy`, `--engines postgres,mariadb`, `--rounds 3`, `--rows 1000000`, `--rate 300` (transactions a second),
/// `--before 10` (seconds of traffic before each way begins, measured as "no change"), `--holding 10` (seconds that the reader holds the table),
/// `--reads-first true` (each update reads its row before, in one transaction),
/// `--indexes true` (the table has three secondary indexes), `--replica true` (MySQL has one),
/// `--ways lockstep,triggers,copy,paused,loop,retry,plain,reshape,pt-online-schema-change,gh-ost` (default: all).
#[derive(Debug)]
pub(crate) struct Options {
    only: Option<Part>,
    ways: Option<Vec<Way>>,
    /// Engines, in the order in which they are measured.
    pub(crate) engines: Vec<Engine>,
    /// How often each way is measured.
    pub(crate) rounds: usize,
    /// Rows of the table.
    pub(crate) rows: u64,
    /// Transactions that the application begins in a second.
    pub(crate) rate: u32,
    /// Such a transaction can deadlock with a statement that waits for its table.
    pub(crate) reads_first: bool,
    pub(crate) has_indexes: bool,
    pub(crate) has_replica: bool,
    /// How long the application is watched before a way begins.
    pub(crate) before: Duration,
    /// How long the reader holds the table.
    pub(crate) holding: Duration,
}

impl Options {
    pub(crate) fn parse(mut arguments: impl Iterator<Item = String>) -> Result<Self> {
        let mut options = Self {
            only: None,
            ways: None,
            engines: vec![Engine::Postgres, Engine::Mariadb],
            rounds: 3,
            rows: 1_000_000,
            rate: 300,
            reads_first: false,
            has_indexes: false,
            has_replica: false,
            before: Duration::from_secs(10),
            holding: Duration::from_secs(10),
        };
        while let Some(name) = arguments.next() {
            // Cargo says this to every benchmark.
            if name == "--bench" {
                continue;
            }
            let value = arguments.next().with_context(|| format!("{name} needs a value"))?;
            options.set(&name, &value).with_context(|| format!("{name} {value}"))?;
        }
        ensure!(
            options.rate > 0 && options.rows > 0 && options.rounds > 0,
            "rate, rows and rounds are at least 1"
        );
        Ok(options)
    }

    fn set(&mut self, name: &str, value: &str) -> Result<()> {
        match name {
            "--only" => self.only = Some(part(value)?),
            "--ways" => self.ways = Some(value.split(',').map(way).collect::<Result<_>>()?),
            "--engines" => self.engines = value.split(',').map(engine).collect::<Result<_>>()?,
            "--rounds" => self.rounds = value.parse()?,
            "--rows" => self.rows = value.parse()?,
            "--rate" => self.rate = value.parse()?,
            "--reads-first" => self.reads_first = value.parse()?,
            "--indexes" => self.has_indexes = value.parse()?,
            "--replica" => self.has_replica = value.parse()?,
            "--before" => self.before = Duration::from_secs(value.parse()?),
            "--holding" => self.holding = Duration::from_secs(value.parse()?),
            _ => bail!("there is no such option"),
        }
        Ok(())
    }

    pub(crate) fn has(&self, part: Part) -> bool {
        self.only.is_none_or(|only| only == part)
    }

    /// Those of `ways` that are to be measured.
    pub(crate) fn chosen(&self, ways: &[Way]) -> Vec<Way> {
        ways.iter().copied().filter(|way| self.ways.as_ref().is_none_or(|chosen| chosen.contains(way))).collect()
    }
}

fn part(name: &str) -> Result<Part> {
    match name {
        "fill" => Ok(Part::Fill),
        "three" => Ok(Part::Three),
        "quiet" => Ok(Part::Quiet),
        "reader" => Ok(Part::Reader),
        "copy" => Ok(Part::Copy),
        _ => bail!("the parts are fill, three, quiet, reader and copy"),
    }
}

fn way(name: &str) -> Result<Way> {
    match name {
        "lockstep" => Ok(Way::Lockstep),
        "triggers" => Ok(Way::Triggers),
        "copy" => Ok(Way::Copy),
        "paused" => Ok(Way::Paused),
        "loop" => Ok(Way::ByHand),
        "retry" => Ok(Way::Retry),
        "plain" => Ok(Way::Plain),
        _ => Peer::ALL.into_iter().find(|peer| peer.program() == name).map(Way::Peer).context(
            "the ways are lockstep, triggers, copy, paused, loop, retry, plain, reshape, pt-online-schema-change and gh-ost",
        ),
    }
}

fn engine(name: &str) -> Result<Engine> {
    match name {
        "postgres" => Ok(Engine::Postgres),
        "mariadb" => Ok(Engine::Mariadb),
        "mysql" => Ok(Engine::Mysql),
        _ => bail!("the engines are postgres, mariadb and mysql"),
    }
}
