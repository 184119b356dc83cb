//! The store on real files.

mod basics;
mod damage;
mod kill;
mod log_model;
mod trouble;
