//! Whether one constraint says less than another. Where that is not plain from their words, it does not.

use crate::fold::sqlite::constraint::{condition, is_same_constraint};
use lockstep_core::schema::{Constraint, ConstraintKind, Table};
use lockstep_sql::sqlite::references::References;
use lockstep_sql::sqlite::text::tokens;
use lockstep_sql::token::Reader;
use std::collections::BTreeSet;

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
