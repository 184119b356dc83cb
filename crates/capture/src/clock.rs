//! A framework sends the current time as a literal. In a file it must be the time at which the file runs.

use lockstep_core::Engine;
use lockstep_sql::{Kind, pieces, unquoted};
use std::ops::RangeInclusive;
use std::time::{Duration, SystemTime};

/// Some frameworks cut the fraction of a second off.
const PRECISION: Duration = Duration::from_secs(1);

/// Replaces each literal that is a UTC time within `period`.
pub(crate) fn without_current_times(engine: Engine, sql: &str, period: &RangeInclusive<SystemTime>) -> String {
    let is_current = |time: SystemTime| *period.start() - PRECISION <= time && time <= *period.end();
    let mut replaced = String::with_capacity(sql.len());
    for piece in pieces(engine, sql) {
        let time = (piece.kind == Kind::Text).then(|| read_time(&unquoted(piece.text))).flatten();
        replaced.push_str(match (time.filter(|(time, _)| is_current(*time)), engine) {
            (None, _) => piece.text,
            (Some((_, false)), Engine::Postgres) => "(CURRENT_TIMESTAMP AT TIME ZONE 'UTC')",
            (Some(_), Engine::Postgres | Engine::Sqlite) => "CURRENT_TIMESTAMP",
            (Some(_), Engine::Mariadb | Engine::Mysql) => "(UTC_TIMESTAMP(6))",
        });
    }
    replaced
}

/// The time, and whether the text names its zone.
fn read_time(text: &str) -> Option<(SystemTime, bool)> {
    let without_zone = ["+00:00", "+00", "Z"].iter().find_map(|zone| text.strip_suffix(zone));
    let time = humantime::parse_rfc3339_weak(without_zone.unwrap_or(text).trim_end()).ok()?;
    Some((time, without_zone.is_some()))
}

#[cfg(test)]
mod tests {
    use super::without_current_times;
    use lockstep_core::Engine::{Mariadb, Postgres, Sqlite};

    #[test]
    fn only_times_within_the_run_are_replaced() {
        let time = |text| humantime::parse_rfc3339(text).unwrap();
        let period = time("2026-03-01T10:00:00.4Z")..=time("2026-03-01T10:00:05Z");
        for (engine, sql, expected) in [
            (Postgres, "'2026-03-01T10:00:01.25+00:00'::timestamptz", Some("CURRENT_TIMESTAMP::timestamptz")),
            (Postgres, "a = '2026-03-01 10:00:01.25'", Some("a = (CURRENT_TIMESTAMP AT TIME ZONE 'UTC')")),
            (Mariadb, "'2026-03-01 10:00:00'", Some("(UTC_TIMESTAMP(6))")),
            (Sqlite, "'2026-03-01 10:00:04+00'", Some("CURRENT_TIMESTAMP")),
            (Postgres, "'2026-03-01 11:00:01+00:00', '2026-03-01 10:00:01+02:00', '2026-03-01'", None),
            (Postgres, "\"2026-03-01 10:00:01\", 'since 2026-03-01 10:00:01'", None),
        ] {
            assert_eq!(without_current_times(engine, sql, &period), expected.unwrap_or(sql));
        }
    }
}
