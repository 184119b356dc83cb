//! Failures that repeat by the second: a person needs to read of them once, and now and then that they last.

use std::time::Duration;
use tokio::time::Instant;

/// Between two lines about one thing.
const INTERVAL: Duration = Duration::from_secs(60);

/// One kind of failure in a loop: logged at once, then once a minute.
#[derive(Debug, Default)]
pub struct Repeated {
    logged: Option<Instant>,
}

impl Repeated {
    /// Notes a failure. True when it is to be logged.
    pub fn is_due(&mut self, now: Instant) -> bool {
        let is_due = self.logged.is_none_or(|logged| now.duration_since(logged) >= INTERVAL);
        if is_due {
            self.logged = Some(now);
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_that_repeats_is_one_line_and_then_one_a_minute() {
        let (mut repeated, start) = (Repeated::default(), Instant::now());
        let fifths = (0..5 * 600).map(|fifth| start + Duration::from_millis(200) * fifth);
        assert_eq!(fifths.filter(|now| repeated.is_due(*now)).count(), 10);
    }
}
