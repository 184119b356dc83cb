//! Numbers of several rounds, as people read them.

use std::fmt;

/// The same quantity, measured several times.
#[derive(Clone, Debug, Default)]
pub(crate) struct Rounds(Vec<f64>);

impl Rounds {
    pub(crate) fn push(&mut self, value: f64) {
        self.0.push(value);
        self.0.sort_by(f64::total_cmp);
    }

    pub(crate) fn median(&self) -> f64 {
        self.0.get(self.0.len() / 2).copied().unwrap_or(f64::NAN)
    }
}

/// `min / median / max`.
impl fmt::Display for Rounds {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Some(min), Some(max)) = (self.0.first(), self.0.last()) else { return formatter.pad("-") };
        let places = match self.median().abs() {
            ..10.0 => 2,
            10.0..100.0 => 1,
            _ => 0,
        };
        formatter.pad(&format!("{min:.places$} / {:.places$} / {max:.places$}", self.median()))
    }
}
