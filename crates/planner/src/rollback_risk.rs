//! The steps of a finish that have a revert, but allow writes which that revert would reject.

use crate::draft::statements_of;
use crate::name::{has_word, is_helper, words_in};
use lockstep_core::Step;
use lockstep_core::step::Action;
use std::collections::BTreeSet;

/// The words by which a revert restores a rule that existing rows must satisfy.
const RULES: [&str; 5] = ["check", "exclude", "foreign", "primary", "unique"];

/// The steps whose revert a later write can block, such as a duplicate or a value beyond the old type. Of those with the same check,
/// only the first.
pub fn steps_at_risk<'a>(steps: impl Iterator<Item = &'a Step>) -> impl Iterator<Item = &'a Step> {
    let restores_rule =
        |sql: &String| RULES.iter().any(|rule| has_word(sql, rule)) && !words_in(sql).into_iter().any(is_helper);
    let mut checks = BTreeSet::new();
    steps.filter(|step| step.skips_retention).filter(move |step| match &step.revert {
        Some(Action::Assert { assertions }) => assertions.iter().any(|check| checks.insert(check.name.clone())),
        revert => revert.iter().flat_map(statements_of).any(restores_rule),
    })
}

#[cfg(test)]
mod tests {
    use super::steps_at_risk;
    use crate::catalog::Catalog;
    use crate::plan::{Target, plan};
    use lockstep_core::Engine::{Mariadb, Postgres};

    #[test]
    fn dropped_keys_and_wider_types_are_at_risk() {
        let schema = "CREATE TABLE t (id int PRIMARY KEY, a int DEFAULT 1, b int); CREATE UNIQUE INDEX k ON t (a); CREATE INDEX i ON t (b)";
        for (engine, change, expected) in [
            (Postgres, "DROP INDEX k", 1),
            (Postgres, "ALTER TABLE t ALTER b TYPE bigint", 2),
            (Postgres, "DROP INDEX i", 0),
            (Postgres, "ALTER TABLE t ALTER a DROP DEFAULT", 0),
            (Postgres, "ALTER TABLE t RENAME a TO c", 0),
            (Mariadb, "DROP INDEX k ON t", 1),
            (Mariadb, "ALTER TABLE t MODIFY b bigint", 1),
        ] {
            let target = Target { engine, version: if engine == Mariadb { 1011 } else { 15 } };
            let mut catalog = Catalog::of(Default::default(), Default::default());
            crate::replay(target, "schema.sql", schema, &mut catalog).unwrap();
            let steps = plan(target, "change.sql", "change", change, &mut catalog).unwrap().change.steps;
            assert_eq!(steps_at_risk(steps.iter()).count(), expected, "{change}");
        }
    }
}
