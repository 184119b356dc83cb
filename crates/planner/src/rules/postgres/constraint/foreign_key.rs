//! Foreign keys as the server prints them: only here is such a text taken apart.

use crate::catalog::Catalog;
use crate::catalog::postgres::{Checking, outside_quotes};
use crate::draft::KeyRules;
use crate::rules::postgres::constraint::list;
use crate::rules::postgres::constraint::partitioned::{self, Part};
use crate::rules::postgres::dialect::{RuleContext, TableInfo};
use crate::rules::postgres::node_partitions::{self, Parts};
use crate::rules::postgres::references;
use crate::rules::postgres::table_name::Name;
use crate::wording::{Refused, refusal};
use lockstep_core::schema::{Constraint, ConstraintKind, Table};

/// A foreign key, piece by piece.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ForeignKey<'a> {
    /// `FOREIGN KEY (columns)`.
    pub(crate) own: &'a str,
    /// The table that it points at, as the catalog names it.
    pub(crate) target: &'a str,
    /// The columns that it points at, with commas between.
    pub(crate) columns: &'a str,
    /// What comes after that, e.g. ` ON DELETE CASCADE`.
    pub(crate) rules: &'a str,
}

impl<'a> ForeignKey<'a> {
    /// `None` for a constraint of another kind.
    pub(crate) fn of(constraint: &'a Constraint) -> Option<Self> {
        if constraint.kind == ConstraintKind::ForeignKey { Self::read(&constraint.definition) } else { None }
    }

    /// `None` for the definition of another constraint.
    pub(crate) fn read(definition: &'a str) -> Option<Self> {
        const BETWEEN: &str = " REFERENCES ";
        let at = outside_quotes(definition, BETWEEN)?;
        let (own, rest) = (&definition[..at], &definition[at + BETWEEN.len()..]);
        let (target, rest) = rest.split_at(outside_quotes(rest, "(")?);
        let (columns, rules) = rest.split_at(outside_quotes(rest, ")")?);
        Some(Self { own, target, columns: &columns[1..], rules: &rules[1..] })
    }

    /// As the server prints it.
    pub(crate) fn definition(&self) -> String {
        format!("{} REFERENCES {}({}){}", self.own, self.target, self.columns, self.rules)
    }

    /// True when its rows are deleted or changed along with their parent.
    pub(crate) fn has_actions(&self) -> bool {
        [" CASCADE", " SET "].iter().any(|action| outside_quotes(self.rules, action).is_some())
    }

    /// True when its rows are deleted or changed when their parent is deleted.
    pub(crate) fn follows_deletes(&self) -> bool {
        self.rules.contains(" ON DELETE CASCADE") || self.rules.contains(" ON DELETE SET ")
    }
}

/// `None` for the definition of another constraint, and of a key that some rows may violate.
pub(crate) fn rules(definition: &str) -> Option<KeyRules> {
    const ON_DELETE: &str = " ON DELETE ";
    let Checking { bare, deferral, is_valid: true, .. } = Checking::of(definition) else { return None };
    let key = ForeignKey::read(bare)?;
    let (rest, on_delete) = bare.split_at(outside_quotes(bare, ON_DELETE).unwrap_or(bare.len()));
    Some(KeyRules {
        parent: key.target.to_owned(),
        on_delete: on_delete.trim_start_matches(ON_DELETE).to_owned(),
        follows_deletes: key.follows_deletes(),
        rest: format!("{rest}{}", deferral.unwrap_or_default()),
    })
}

/// The tables that a table's foreign keys point at.
pub(crate) fn targets(table: &Table) -> Vec<Name> {
    table.constraints.values().filter_map(target_of).collect()
}

/// A foreign key that points at a table.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct IncomingKey {
    /// The table that has it.
    pub(crate) of: Name,
    pub(crate) name: String,
    pub(crate) constraint: Constraint,
    /// Empty unless the table is partitioned.
    pub(crate) parts: Vec<Part>,
}

impl IncomingKey {
    /// The same key under another name, pointing at `other` instead of `column`.
    pub(crate) fn at(&self, target: &Name, column: &str, other: &str, name: &str) -> Self {
        let definition = with_target(&self.constraint, target, column, other);
        let constraint = Constraint { definition, ..self.constraint.clone() };
        Self { of: self.of.clone(), name: name.to_owned(), constraint, parts: self.parts.clone() }
    }

    /// A name of our own for the one that takes its place.
    pub(crate) fn own(&self) -> String {
        self.of.own("twin", &self.name)
    }

    /// Its parts while it has this name, if nodes have partitions of their own.
    pub(crate) fn node_parts(&self, catalog: &Catalog, name: &str) -> Option<Parts> {
        Parts::of_constraint(catalog, &self.of, name, &self.constraint)
    }

    /// The key itself, and its parts unless they are [those of each node](Self::node_parts).
    pub(crate) fn with_common_parts(&self, catalog: &Catalog) -> impl Iterator<Item = Part> {
        let parts = if node_partitions::may_differ(catalog, &self.of) { Vec::new() } else { self.parts.clone() };
        [Part { table: self.of.clone(), name: self.name.clone() }].into_iter().chain(parts)
    }
}

/// Leaves out the keys that are parts of others, since they come and go with those.
pub(crate) fn without_parts(mut keys: Vec<IncomingKey>) -> Vec<IncomingKey> {
    let parts = Vec::from_iter(keys.iter().flat_map(|key| key.parts.clone()));
    keys.retain(|key| !parts.iter().any(|part| part.table == key.of && part.name == key.name));
    keys
}

/// The foreign keys that point at `target`, in the order of their tables. `is_meant` gets the columns that each points at.
pub(crate) fn pointing_at(catalog: &Catalog, target: &Name, is_meant: impl Fn(&str) -> bool) -> Vec<IncomingKey> {
    let mut keys = Vec::new();
    for (table, known) in &catalog.schema.tables {
        for (name, constraint) in &known.constraints {
            if ForeignKey::of(constraint).is_some_and(|key| key.target == target.key() && is_meant(key.columns)) {
                let key = |of| IncomingKey {
                    parts: partitioned::all_parts(catalog, &of, name, constraint),
                    of,
                    name: name.clone(),
                    constraint: constraint.clone(),
                };
                keys.extend(Name::from_key(table).map(key));
            }
        }
    }
    keys
}

/// Refuses to drop `what`, which makes the columns `key` unique, while a foreign key points at them.
pub(crate) fn refuse_relying(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    key: &[String],
    what: &str,
) -> Result<(), Refused> {
    let keys = pointing_at(rule.catalog, &found.name, |columns| columns == list(key));
    keys.first().map_or(Ok(()), |key| Err(refusal!(DropReferenced { key: key.name, child: key.of, column: what })))
}

/// Those that point at the column.
pub(crate) fn pointing_at_column(catalog: &Catalog, target: &Name, column: &str) -> Vec<IncomingKey> {
    pointing_at(catalog, target, |columns| references::mentions(columns, column))
}

/// The definition of a constraint, pointing at `other` where it pointed at `column` of the target.
pub(crate) fn with_target(constraint: &Constraint, target: &Name, column: &str, other: &str) -> String {
    let key = ForeignKey::of(constraint).filter(|key| key.target == target.key());
    let Some(key) = key else { return constraint.definition.clone() };
    ForeignKey { columns: &references::with_column(key.columns, column, other), ..key }.definition()
}

/// The part of a definition that names columns of the constraint's own table.
pub(crate) fn own_part(constraint: &Constraint) -> &str {
    ForeignKey::of(constraint).map_or(&constraint.definition, |key| key.own)
}

/// The constraint over `other` instead of its own `column`.
pub(crate) fn with_own_column(constraint: &Constraint, column: &str, other: &str) -> Constraint {
    let own = own_part(constraint);
    let mut definition = references::with_column(own, column, other) + &constraint.definition[own.len()..];
    // `ON DELETE SET NULL (columns)` names some of them again.
    if let Some(rules) = ForeignKey::of(constraint).map(|key| key.rules)
        && let Some((start, end)) = outside_quotes(rules, "(").zip(outside_quotes(rules, ")"))
    {
        let offset = definition.len() - rules.len();
        definition.replace_range(
            offset + start..offset + end,
            &references::with_column(&rules[start..end], column, other),
        );
    }
    let columns = constraint.columns.iter().map(|known| if known == column { other } else { known }.to_owned());
    Constraint { kind: constraint.kind, columns: columns.collect(), definition }
}

/// The table that a foreign key points at.
pub(crate) fn target_of(constraint: &Constraint) -> Option<Name> {
    Name::from_key(ForeignKey::of(constraint)?.target)
}

#[cfg(test)]
mod tests {
    use super::ForeignKey;

    #[test]
    fn names_may_look_like_sql() {
        let definition =
            r#"FOREIGN KEY ("a REFERENCES b") REFERENCES public."b(c)"(id, "d)") ON DELETE CASCADE NOT VALID"#;
        let key = ForeignKey::read(definition).expect("it is a foreign key");
        assert_eq!((key.own, key.target), (r#"FOREIGN KEY ("a REFERENCES b")"#, r#"public."b(c)""#));
        assert_eq!((key.columns, key.rules), (r#"id, "d)""#, " ON DELETE CASCADE NOT VALID"));
        assert_eq!(key.definition(), definition);
        assert_eq!(ForeignKey::read("CHECK ((a > 0))"), None);
    }
}
