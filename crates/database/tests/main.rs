//! The adapters on real databases.

mod certificates;
mod conformance;
mod mysql;
mod postgres;
mod sqlite;
