//! Whole agents in this process: what they refuse, and what several of them do together.

mod bad_input;
mod capacity;
mod certificates;
mod cluster;
mod common;
mod dashboard;
mod encryption;
mod failure;
mod management;
mod rights;
mod too_new;
