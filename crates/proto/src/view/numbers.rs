//! Counts, sizes and durations, as people read them.

use lockstep_core::Timestamp;

/// So many of something: `1 step`, `1,200,000 rows`.
#[must_use]
pub fn count(number: u64, what: &str) -> String {
    format!("{} {what}{}", grouped(number), if number == 1 { "" } else { "s" })
}

/// A number with commas between its thousands.
#[must_use]
pub fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let grouped: Vec<&str> = digits
        .as_bytes()
        .rchunks(3)
        .rev()
        .map(|chunk| std::str::from_utf8(chunk).expect("digits are ASCII"))
        .collect();
    grouped.join(",")
}

/// So many bytes: `0 B`, `40 kB`, `1.4 GB`.
#[must_use]
pub fn bytes(number: u64) -> String {
    let (mut value, mut units) = (number as f64, ["B", "kB", "MB", "GB", "TB"].into_iter());
    let mut unit = units.next().unwrap_or_default();
    for larger in units {
        if value < 1_000.0 {
            break;
        }
        (value, unit) = (value / 1_000.0, larger);
    }
    if value < 10.0 && unit != "B" { format!("{value:.1} {unit}") } else { format!("{value:.0} {unit}") }
}

/// How long ago something was. The clocks of this machine and of the leader may differ a little: never negative, and never in
/// milliseconds.
#[must_use]
pub fn age(since: Timestamp, now: Timestamp) -> String {
    match now.since_ms(since) {
        0..1_000 => "0s".to_owned(),
        ms => duration(ms),
    }
}

/// A duration in milliseconds, in at most two units, e.g. `4m 12s`.
#[must_use]
pub fn duration(ms: u64) -> String {
    let seconds = ms / 1_000;
    let two = |large: u64, large_unit, small: u64, small_unit| match small {
        0 => format!("{large}{large_unit}"),
        _ => format!("{large}{large_unit} {small}{small_unit}"),
    };
    match seconds {
        0 => format!("{ms}ms"),
        1..60 => format!("{seconds}s"),
        60..3_600 => two(seconds / 60, "m", seconds % 60, "s"),
        3_600..86_400 => two(seconds / 3_600, "h", seconds % 3_600 / 60, "m"),
        _ => two(seconds / 86_400, "d", seconds % 86_400 / 3_600, "h"),
    }
}

#[cfg(test)]
mod tests {
    use super::duration;

    #[test]
    fn two_units_are_enough() {
        for (ms, expected) in [
            (0, "0ms"),
            (999, "999ms"),
            (59_999, "59s"),
            (60_000, "1m"),
            (252_000, "4m 12s"),
            (7_500_000, "2h 5m"),
            (266_400_000, "3d 2h"),
        ] {
            assert_eq!(duration(ms), expected);
        }
    }
}
