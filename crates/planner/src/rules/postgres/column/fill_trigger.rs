//! The trigger that repeats an UPDATE of a new column for the old release's writes. [`super::derived`] decides when there is one.

use crate::fold::postgres::syntax::tests_for_null;
use crate::name::{joined, quote};
use crate::rules::postgres::dialect::TableInfo;
use crate::rules::postgres::sync::{self, Trigger};
use crate::rules::postgres::volatility::is_constant;
use lockstep_core::schema::Column;

/// `UPDATE found SET column = value WHERE condition`, row by row.
pub(super) struct FillTrigger<'a> {
    pub(super) found: &'a TableInfo,
    pub(super) column: &'a Column,
    pub(super) value: &'a str,
    pub(super) condition: Option<&'a str>,
    /// True: the column becomes NOT NULL, so no release means a NULL in it.
    pub(super) fills_null: bool,
    /// The default that a later statement gives the column.
    pub(super) last_default: Option<String>,
    /// The other columns that the UPDATE reads.
    pub(super) sources: Vec<&'a Column>,
    /// Those that only the old release writes. Their defaults are constants.
    pub(super) dropped_sources: Vec<&'a Column>,
}

impl FillTrigger<'_> {
    /// True when every row gets the same value, whatever is written to it later.
    pub(super) fn is_constant(&self) -> bool {
        self.condition.is_none_or(|condition| tests_for_null(condition, &self.column.name))
            && is_constant(self.value)
    }

    pub(super) fn build(&self) -> Trigger {
        let (found, name) = (self.found, quote(&self.column.name));
        let new = format!("NEW.{name}");
        let mut body = format!("    lockstep_unset := {};\n", self.column.default.as_deref().unwrap_or("NULL"));
        if !self.dropped_sources.is_empty() {
            body += &self.detect_old_release();
        }
        let or_null = if self.fills_null { format!(" OR {new} IS NULL") } else { String::new() };
        let assigned = if self.column.nullable {
            "lockstep_value".to_owned()
        } else {
            format!("COALESCE(lockstep_value, {new})")
        };
        body += &format!(
            "    IF lockstep_follows{or_null} THEN\n{}      {new} := {assigned};\n    END IF;\n",
            self.compute("")
        );

        let type_of = format!("{}.{name}%TYPE", found.sql());
        let values =
            joined(["unset", "value", "other"], "", |variable| format!("  lockstep_{variable} {type_of};\n"));
        let declarations = format!("  lockstep_row record;\n  lockstep_follows boolean := false;\n{values}");
        // An error of the expression fails the client's write only where the value would otherwise go with its column.
        if self.dropped_sources.is_empty() {
            body = format!("  BEGIN\n{body}  EXCEPTION WHEN OTHERS THEN NULL;\n  END;\n");
        }
        Trigger::new(&found.name, "derive", &self.column.name, &declarations, &body)
    }

    /// Sets `lockstep_follows` for a write that leaves the column alone and gives a dropped source a value. An UPDATE must also change
    /// the result.
    fn detect_old_release(&self) -> String {
        let name = quote(&self.column.name);
        let (old, new) = (format!("OLD.{name}"), format!("NEW.{name}"));
        let is_same = |one: &str, other: &str| format!("NOT ({})", sync::differs(one, other));
        // Not as `NEW.name`: the drop of the column would take that for a use which outlasts it.
        let read = |row: &str, source: &Column| sync::over_row(row, &self.found.name, &quote(&source.name));
        let sources = |row: &str| joined(&self.dropped_sources, ", ", |source| read(row, source));
        let is_given = joined(&self.dropped_sources, " OR ", |source| {
            let value = read("NEW", source);
            match &source.default {
                Some(default) => sync::differs(&value, &format!("({default})::{}", source.data_type)),
                None => format!("{value} IS DISTINCT FROM NULL"),
            }
        });

        let on_insert = format!(
            "      lockstep_other := {};\n      lockstep_follows := ({} OR {}) AND ({is_given});\n",
            self.last_default.as_deref().unwrap_or("lockstep_unset"),
            is_same(&new, "lockstep_unset"),
            is_same(&new, "lockstep_other"),
        );
        let old_sources = joined(&self.sources, "", |source| {
            format!("      lockstep_row.{} := {};\n", quote(&source.name), read("OLD", source))
        });
        let on_update = format!(
            "{}      lockstep_other := lockstep_value;\n{}      lockstep_follows := {};\n",
            self.compute(&old_sources),
            self.compute(""),
            sync::differs("lockstep_value", "lockstep_other"),
        );
        format!(
            "    IF TG_OP = 'INSERT' THEN\n{on_insert}    ELSIF {} AND {} THEN\n{on_update}    END IF;\n",
            is_same(&new, &old),
            sync::differs(&sources("NEW"), &sources("OLD")),
        )
    }

    /// Sets `lockstep_value` to what the UPDATE would leave in the row `NEW`, after these `assignments` to its copy.
    ///
    /// A copy of `OLD` must not be assigned to. If the row predates a column with a default, PostgreSQL frees that default and crashes.
    fn compute(&self, assignments: &str) -> String {
        let name = quote(&self.column.name);
        let [value, condition] = [self.value, self.condition.unwrap_or("true")]
            .map(|sql| sync::over_row("lockstep_row", &self.found.name, sql));
        format!(
            "      lockstep_row := NEW;\n{assignments}      lockstep_row.{name} := lockstep_unset;\n      lockstep_value := lockstep_unset;\n      \
             IF {condition} THEN\n        lockstep_value := {value};\n      END IF;\n"
        )
    }
}
