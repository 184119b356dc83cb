//! Whether one constraint says the same as another, or less. Where that is not plain from their words, it does not.

use lockstep_core::schema::{Constraint, ConstraintKind, Table};
use lockstep_sql::sqlite::references::References;
use lockstep_sql::sqlite::text::{self, tokens};
use lockstep_sql::token::Reader;
use std::collections::BTreeSet;

pub(crate) fn is_same_constraint(one: &Constraint, other: &Constraint) -> bool {
    let form = |constraint: &Constraint| match constraint.kind {
        ConstraintKind::Check => condition(&constraint.definition),
        _ => vec![text::executable(&constraint.describe()).to_lowercase()],
    };
    one.kind == other.kind && form(one) == form(other)
}

/// The tokens of a condition, without the brackets around all of it, the spelling of names, and the table before a column.
fn condition(sql: &str) -> Vec<String> {
    let mut tokens = tokens(sql);
    while let Some(at) = (0..tokens.len()).find(|at| text::is_qualifier(&tokens, *at)) {
        tokens.drain(at..at + 2);
    }
    let mut whole = Reader::new(&tokens);
    loop {
        let mut rest = whole;
        match rest.group().filter(|_| rest.is_empty()) {
            Some(inside) => whole = inside,
            None => break,
        }
    }
    whole
        .rest
        .iter()
        .map(|token| if token.is_name() { token.value.to_lowercase() } else { token.text.clone() })
        .collect()
}

/// True when every row that the table takes also meets the constraint.
pub(crate) fn is_implied(constraint: &Constraint, table: &Table) -> bool {
    let implies = |known: &Constraint| match (known.kind, constraint.kind) {
        (ConstraintKind::Check, ConstraintKind::Check) => is_weaker(&constraint.definition, table, known),
        (ConstraintKind::ForeignKey, ConstraintKind::ForeignKey) => {
            let parent = |key| References::of(key).map(|key| key.parent.to_lowercase());
            let target = |key| References::of(key).map(|key| key.columns).unwrap_or_default();
            // No list stands for the primary key.
            let has_same_target =
                target(known) == target(constraint) || target(known).is_empty() || target(constraint).is_empty();
            known.columns == constraint.columns && parent(known) == parent(constraint) && has_same_target
        }
        _ => false,
    };
    table.constraints.values().any(|known| is_same_constraint(known, constraint) || implies(known))
}

/// True for `column IN (...)` with a longer list than `known`, and for alternatives of which one consists of the table's checks.
fn is_weaker(check: &str, table: &Table, known: &Constraint) -> bool {
    let list = |words: &[String]| match words {
        [column, word, open, values @ .., close]
            if word == "in" && open == "(" && close == ")" && !values.contains(open) =>
        {
            let is_plain = values.iter().skip(1).step_by(2).all(|separator| separator == ",");
            is_plain.then(|| (column.clone(), BTreeSet::from_iter(values.iter().cloned())))
        }
        _ => None,
    };
    if let (Some(weak), Some(strong)) = (list(&condition(check)), list(&condition(&known.definition))) {
        return weak.0 == strong.0 && weak.1.is_superset(&strong.1);
    }

    let tokens = tokens(check);
    let Some(mut rest) = Reader::new(&tokens).group() else { return false };
    let is_check = |part: Reader<'_>| {
        table.constraints.values().any(|one| condition(&one.definition) == condition(&part.text()))
    };
    while !rest.is_empty() {
        let (mut alternative, mut holds) = (rest.take_until(&["or"]), true);
        while holds && !alternative.is_empty() {
            holds = is_check(alternative.take_until(&["and"]));
            alternative.word("and");
        }
        if holds {
            return true;
        }
        rest.word("or");
    }
    false
}
