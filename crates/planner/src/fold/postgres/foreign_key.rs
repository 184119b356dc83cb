//! Foreign keys as the server prints them.

use crate::catalog::Catalog;
use crate::catalog::postgres::outside_quotes;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::references;
use lockstep_core::schema::{Constraint, ConstraintKind};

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

/// Drops the foreign keys that point at `target`. `is_meant` gets the columns that each points at.
pub(super) fn drop_incoming(catalog: &mut Catalog, target: &Name, is_meant: impl Fn(&str) -> bool) {
    let target = target.key();
    for table in catalog.schema.tables.values_mut() {
        table.constraints.retain(|_, own| {
            !ForeignKey::of(own).is_some_and(|key| key.target == target && is_meant(key.columns))
        });
    }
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
