//! The client against fake agents.

mod calls;
mod sessions;
mod support;
