//! Foreign keys as the server prints them: only here is such a text taken apart.

use crate::catalog::Catalog;
use crate::catalog::postgres::outside_quotes;
use crate::rules::postgres::table_name::Name;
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

    /// True when it points at the table.
    pub(crate) fn is_at(&self, table: &Name) -> bool {
        self.target == table.key()
    }
}

/// The tables that a table's foreign keys point at.
pub(crate) fn targets(table: &Table) -> Vec<Name> {
    table.constraints.values().filter_map(target_of).collect()
}

/// The foreign keys that point at `target` and that `is_meant` accepts: the table and the name of each.
pub(crate) fn pointing_at(
    catalog: &Catalog,
    target: &Name,
    is_meant: impl Fn(ForeignKey<'_>) -> bool,
) -> impl Iterator<Item = (String, String)> {
    let all = catalog
        .schema
        .tables
        .iter()
        .flat_map(|(table, known)| known.constraints.iter().map(move |one| (table, one)));
    all.filter(move |(_, (_, known))| ForeignKey::of(known).is_some_and(|key| key.is_at(target) && is_meant(key)))
        .map(|(table, (name, _))| (table.clone(), name.clone()))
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
