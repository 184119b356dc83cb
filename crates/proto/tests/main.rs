//! The protocol: its errors, its conversions and its style.

mod errors;
mod round_trip;
mod style;
