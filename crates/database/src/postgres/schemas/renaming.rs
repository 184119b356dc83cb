//! Between the template's name and a tenant's.
//!
//! [`template`] finds the places. Replacing is safe within any quotes, because the name of a node has none.

use crate::postgres::Server;
use lockstep_core::{Engine, Schema};
use lockstep_sql::kept::JOURNAL_PREFIX;
use lockstep_sql::postgres::quote_if_needed;
use lockstep_sql::postgres::template::{self, mentions, occurrences};
use lockstep_sql::{Kind, Piece, pieces};
use std::collections::{BTreeMap, BTreeSet};

/// The planner's tables of digests, and its journals. Each tenant needs its own.
const HELPERS: [&str; 2] = ["lockstep_copied_", JOURNAL_PREFIX];

/// The two may be the same.
#[derive(Clone, Copy)]
pub(in crate::postgres) struct Renaming<'a> {
    pub(in crate::postgres) template: &'a str,
    pub(in crate::postgres) tenant: &'a str,
}

impl<'a> Renaming<'a> {
    /// A host, or its rehearsal copy, works in the template itself.
    pub(in crate::postgres) fn of(server: &'a Server, template: &'a str) -> Self {
        Self { template, tenant: server.tenant.as_deref().unwrap_or(template) }
    }

    pub(in crate::postgres) fn to_tenant(self, sql: &str) -> String {
        let sql = HELPERS.iter().fold(sql.to_owned(), |sql, prefix| {
            sql.replace(&format!("lockstep.\"{prefix}"), &format!("{}.\"{prefix}", self.template))
        });
        let positions = BTreeSet::from_iter(mentions(&sql, self.template).map(|mention| mention.start));
        let printed = quote_if_needed(self.tenant);
        replace_word(&sql, self.template, |before, after| {
            let is_enclosed =
                ['"', '\''].iter().any(|quote| before.ends_with(*quote) && after.starts_with(*quote));
            positions.contains(&before.len()).then_some(if is_enclosed { self.tenant } else { &printed })
        })
    }

    /// As [`Renaming::to_tenant`], for SQL that the planner has not checked. The error is an [ambiguous](template::ambiguous_strings) string.
    ///
    /// Values of rows are no SQL. They get the tenant's name without quotes, and only for a [distinct](template::is_distinct) name.
    pub(super) fn dump_to_tenant(self, dump: &str) -> Result<String, String> {
        let in_rows = template::is_distinct(self.template).then_some(self.tenant);
        let of_sql = |sql: &str| {
            template::ambiguous_strings(sql, self.template).pop().map_or_else(|| Ok(self.to_tenant(sql)), Err)
        };
        let (mut renamed, mut sql, mut first_word) = (String::with_capacity(dump.len()), String::new(), None);
        for Piece { kind, text, .. } in pieces(Engine::Postgres, dump) {
            first_word = first_word.or((kind == Kind::Word).then_some(text)).filter(|_| text != ";");
            if kind == Kind::Text && first_word == Some("INSERT") {
                renamed.push_str(&of_sql(&std::mem::take(&mut sql))?);
                renamed.push_str(&replace_word(text, self.template, |_, _| in_rows));
            } else {
                sql.push_str(text);
            }
        }
        Ok(renamed + &of_sql(&sql)?)
    }

    /// A tenant may be called like anything, so its name counts only before another name, and in a function's search path.
    fn to_template(self, text: &str) -> String {
        let is_qualifier =
            |before: &str, after: &str| after.starts_with('.') && !before.ends_with(['.', '@', '/']);
        let qualifier = |before: &str, after: &str| is_qualifier(before, after).then_some(self.template);
        let mut text = replace_word(text, &format!("\"{}\"", self.tenant), qualifier);
        if quote_if_needed(self.tenant) == self.tenant {
            text = replace_word(&text, self.tenant, qualifier);
        }
        replace_word(&text, self.tenant, |before, after| {
            let is_in_path = before.rsplit('\n').next()?.starts_with(" SET search_path TO ");
            (is_in_path && before.ends_with('\'') && after.starts_with('\'')).then_some(self.template)
        })
    }

    /// A schema as the cluster compares it. `None` if it lacks the tenant's schema.
    pub(in crate::postgres) fn schema_to_template(self, mut schema: Schema) -> Option<Schema> {
        schema.objects.get_mut("schema")?.remove(&quote_if_needed(self.tenant))?;
        let rename = |text: &mut String| *text = self.to_template(text);
        self.rename_keys(&mut schema.tables);
        for table in schema.tables.values_mut() {
            for column in &mut table.columns {
                [&mut column.data_type]
                    .into_iter()
                    .chain(&mut column.default)
                    .chain(&mut column.generated)
                    .chain(&mut column.options)
                    .for_each(rename);
            }
            table.constraints.values_mut().for_each(|constraint| rename(&mut constraint.definition));
            table.indexes.values_mut().for_each(|index| rename(&mut index.definition));
            table.triggers.values_mut().chain(table.options.values_mut()).for_each(rename);
        }
        for objects in schema.objects.values_mut() {
            self.rename_keys(objects);
            objects.values_mut().for_each(rename);
        }
        schema.set_template(self.template);
        Some(schema)
    }

    fn rename_keys<T>(self, objects: &mut BTreeMap<String, T>) {
        *objects =
            std::mem::take(objects).into_iter().map(|(name, object)| (self.to_template(&name), object)).collect();
    }
}

/// `replacement` gets the texts before and after each place where the word stands whole.
fn replace_word<'a>(text: &str, word: &str, replacement: impl Fn(&str, &str) -> Option<&'a str>) -> String {
    let (mut replaced, mut copied) = (String::with_capacity(text.len()), 0);
    for start in occurrences(text, word) {
        let (before, after) = (&text[..start], &text[start + word.len()..]);
        if let Some(new) = replacement(before, after) {
            replaced.extend([&text[copied..start], new]);
            copied = start + word.len();
        }
    }
    replaced + &text[copied..]
}

#[cfg(test)]
mod tests {
    use super::Renaming;

    #[test]
    fn the_template_stands_for_the_tenant_within_any_quotes() {
        let renaming = Renaming { template: "my_tpl", tenant: "A-1" };
        assert_eq!(
            renaming
                .to_tenant(r#"my_tpl.a "my_tpl"."b" 'my_tpl.c' 'my_tpl' SCHEMA my_tpl; sync_my_tpl_a lockstep."lockstep_copied_a""#),
            r#""A-1".a "A-1"."b" '"A-1".c' 'A-1' SCHEMA "A-1"; sync_my_tpl_a "A-1"."lockstep_copied_a""#
        );
    }

    #[test]
    fn rows_of_a_dump_get_the_bare_name() {
        assert_eq!(
            Renaming { template: "my_tpl", tenant: "A-1" }
                .dump_to_tenant(
                    "-- a\nINSERT INTO my_tpl.a VALUES ('my_tpl.example.org'); SELECT setval('my_tpl.s', 1);"
                )
                .unwrap(),
            "-- a\nINSERT INTO \"A-1\".a VALUES ('A-1.example.org'); SELECT setval('\"A-1\".s', 1);"
        );
    }

    #[test]
    fn a_tenant_may_be_called_like_a_table_or_a_value() {
        let renaming = Renaming { template: "my_tpl", tenant: "shop" };
        assert_eq!(
            renaming.to_template(
                "shop.shop \"shop\".a public.shop.id 'shop' 'a@shop.org'\n SET search_path TO 'shop', 'public'"
            ),
            "my_tpl.shop my_tpl.a public.shop.id 'shop' 'a@shop.org'\n SET search_path TO 'my_tpl', 'public'"
        );
    }
}
