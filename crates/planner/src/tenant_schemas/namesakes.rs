//! Beside a template called `base`, the alias in `base.id` and the text `'base.html'` look like its objects. A tenant would replace them.

use crate::draft::Drafts;
use crate::name::bare;
use crate::script::{Directive, ScriptStatement};
use crate::wording::{Refused, refusal};
use lockstep_core::Schema;
use lockstep_core::tenant_schema::is_in;
use lockstep_sql::postgres::template::{ambiguous_strings, first_word, is_distinct, mentions, occurrences};
use lockstep_sql::token::beginning;
use std::collections::BTreeSet;

/// The template before a rule plans its statements.
pub(super) struct Namesakes {
    template: String,
    objects_before: BTreeSet<String>,
    /// The ambiguous strings in its definitions, which a step may repeat.
    strings: Vec<String>,
}

impl Namesakes {
    /// `None` for a name that means nothing else.
    pub(super) fn of(template: &str, before: &Schema) -> Option<Self> {
        (!is_distinct(template)).then(|| Self {
            template: template.to_owned(),
            objects_before: objects(template, before),
            strings: definitions(template, before).flat_map(|sql| ambiguous_strings(sql, template)).collect(),
        })
    }

    /// Refuses an ambiguous string, and a step in which the template's name qualifies none of its objects.
    pub(super) fn check(
        &self,
        statements: &[ScriptStatement],
        drafts: &Drafts,
        after: &Schema,
    ) -> Result<(), Refused> {
        let template = &self.template;
        let mut known = &self.objects_before | &objects(template, after);
        for sql in statements.iter().flat_map(written_texts) {
            if let Some(string) = ambiguous_strings(sql, template).first() {
                return Err(refusal!(TemplateAmbiguous { template, text: beginning(string) }));
            }
            // A statement without an alias of that name can be trusted. Its objects may exist only between two steps.
            if mentions(sql, template).count() == occurrences(sql, template).count() {
                known.extend(mentions(sql, template).filter_map(|mention| mention.object).map(str::to_owned));
            }
        }

        let is_implicit = |name: &str| name.is_empty() || name.starts_with("lockstep_") || name.ends_with("_seq");
        for mut step in drafts.steps.iter().map(|draft| draft.step.clone()) {
            let texts = step.sql_mut();
            if let Some(string) = self.strings.iter().find(|string| texts.iter().any(|sql| sql.contains(*string)))
            {
                return Err(refusal!(TemplateAmbiguous { template, text: beginning(string) }));
            }
            let mut names = texts.iter().flat_map(|sql| mentions(sql, template)).filter_map(|one| one.object);
            if let Some(name) = names.find(|name| !known.contains(*name) && !is_implicit(name)) {
                return Err(refusal!(TemplateAmbiguous { template, text: format!("{template}.{name}") }));
            }
        }
        Ok(())
    }
}

/// The statement, and the SQL in its directives.
fn written_texts(statement: &ScriptStatement) -> impl Iterator<Item = &String> {
    let of_directives = statement.directives.iter().flat_map(|directive| match directive {
        Directive::Revert { statement: sql } | Directive::Backfill { expression: sql, .. } => vec![sql],
        Directive::As { using, back, .. } => vec![using, back],
        _ => Vec::new(),
    });
    of_directives.chain([&statement.sql])
}

fn objects(template: &str, schema: &Schema) -> BTreeSet<String> {
    let tables = schema.tables.iter().filter(|(name, _)| is_in(name, template));
    let relations =
        tables.flat_map(|(name, table)| table.indexes.keys().chain(table.constraints.keys()).chain([name]));
    let others = schema.objects.values().flat_map(|objects| objects.keys()).filter(|name| is_in(name, template));
    relations.chain(others).map(|name| first_word(bare(name)).to_owned()).collect()
}

fn definitions<'a>(template: &'a str, schema: &'a Schema) -> impl Iterator<Item = &'a String> {
    let of_tables = schema.tables.iter().filter(|(name, _)| is_in(name, template)).flat_map(|(_, table)| {
        (table.columns.iter().flat_map(|column| column.default.iter().chain(&column.generated)))
            .chain(table.constraints.values().map(|constraint| &constraint.definition))
            .chain(table.indexes.values().map(|index| &index.definition))
            .chain(table.triggers.values())
    });
    let others = schema.objects.values().flatten().filter(|(name, _)| is_in(name, template));
    of_tables.chain(others.map(|(_, definition)| definition))
}
