//! Bounds the depth of a syntax tree before it is built: trees are parsed, converted, copied and dropped by recursion.

use super::Error;
use crate::{Kind, tokens};
use lockstep_core::Engine;
use std::mem::take;

/// Brackets within brackets.
pub(super) const NESTING_MAX: usize = 100;

/// Words and operators in one chain. `a OR b OR ...` has no brackets, but its tree has a level for each link.
pub(super) const DEPTH_MAX: usize = 4_000;

/// Words that add a level to everything behind them, even across commas.
const BRANCHING: [&str; 4] = ["atomic", "except", "intersect", "union"];

/// An upper bound for the depth of the items of one list.
#[derive(Default)]
struct List {
    deepest: usize,
    current: usize,
}

pub(super) fn check(sql: &str) -> Result<(), Error> {
    let mut list = List::default();
    // The lists around it, each with the bracket that leads back to it.
    let mut around: Vec<(&str, List)> = Vec::new();

    for token in tokens(Engine::Postgres, sql) {
        let is_any = |words: &[&str]| words.iter().any(|word| token.text.eq_ignore_ascii_case(word));
        match token.text {
            "(" => around.push((")", take(&mut list))),
            "[" => around.push(("]", take(&mut list))),
            ")" | "]" => {
                let Some((_, outer)) = around.pop().filter(|(closing, _)| *closing == token.text) else {
                    let problem = "no such bracket is open".to_owned();
                    return Err(Error::Syntax { near: format!("`{}`", token.text), problem });
                };
                list = List { deepest: outer.deepest, current: list.deepest.max(outer.current) + 1 };
            }
            "," | ";" => list.current = 0,
            _ if is_any(&BRANCHING) => list = List { deepest: list.deepest + 1, current: 0 },
            _ if is_any(&["when", "then"]) || matches!(token.kind, Kind::Number | Kind::Text | Kind::Name) => {}
            _ => list.current += 1,
        }

        list.deepest = list.deepest.max(list.current);
        if list.deepest > DEPTH_MAX || around.len() > NESTING_MAX {
            return Err(Error::TooDeep);
        }
    }
    Ok(())
}
