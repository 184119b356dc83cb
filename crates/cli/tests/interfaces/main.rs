//! What is released keeps working: each test derives the facts of one interface, and compares them with `tests/released/interfaces/`.
//!
//! The command line and the reasons of errors are private to the program: their tests are in `src/reference/`.

mod agent;
mod clients;
mod http;
mod migrations;
mod output;
mod protobuf;
mod released;
mod rust;
mod settings;
mod shape;
mod source;
mod wire_format;
