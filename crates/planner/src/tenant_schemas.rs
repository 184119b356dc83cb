//! Files for a database with a schema for each tenant. Each name gets its schema before any rule sees it, and each statement its [`Part`].
//!
//! A statement is shared only if its author says so, by a schema before its names or by `SET search_path = public`. A name that the
//! template lacks may refer to a shared table, but never changes one.

mod namesakes;

use self::namesakes::Namesakes;
use crate::catalog::Catalog;
use crate::draft::Drafts;
use crate::name::{bare, has_word, is_listed};
use crate::script::{Directive, ScriptStatement};
use crate::wording::{Refused, refusal};
use lockstep_core::Engine::Postgres;
use lockstep_core::Schema;
use lockstep_core::tenant_schema::{Part, is_in};
use lockstep_sql::postgres::template::{is_distinct, mentions};
use lockstep_sql::postgres::{self as sql, DEFAULT_SCHEMA, Lookup, Namespace, Query, Unqualified};
use lockstep_sql::{Kind, pieces};
use std::collections::{BTreeMap, BTreeSet};

/// Those whose names a table might have.
const BUILT_IN_TYPES: &str =
    "box circle date inet json line money name path point polygon record text trigger uuid void xml";

/// Gives names their schemas, one statement after the other. Does nothing in a database without a template.
#[derive(Default)]
pub(crate) struct Resolver {
    template: Option<String>,
    /// Dropped objects stay, so that a repeated statement cannot reach a shared one.
    in_template: BTreeSet<(Namespace, String)>,
    shared: BTreeSet<(Namespace, String)>,
    temporary: BTreeSet<(Namespace, String)>,
}

impl Resolver {
    pub(crate) fn new(catalog: &Catalog) -> Self {
        let Some(template) = catalog.schema.template() else { return Self::default() };
        let mut resolver = Self { template: Some(template.to_owned()), ..Self::default() };
        let others = catalog.schema.objects.iter().filter_map(|(kind, objects)| {
            let namespace = match kind.as_str() {
                "view" | "sequence" => Namespace::Relation,
                "type" => Namespace::Type,
                "function" => Namespace::Function,
                _ => return None,
            };
            Some(objects.keys().map(move |name| (namespace, name)))
        });
        for (namespace, name) in
            catalog.schema.tables.keys().map(|name| (Namespace::Relation, name)).chain(others.flatten())
        {
            let known = if is_in(name, template) { &mut resolver.in_template } else { &mut resolver.shared };
            known.insert((namespace, bare(name).to_owned()));
        }
        resolver
    }

    pub(crate) fn resolve(&mut self, statements: &mut [ScriptStatement]) {
        let Some(template) = self.template.clone() else { return };
        for statement in statements {
            let schema = if statement.has_public_path { DEFAULT_SCHEMA } else { &template };
            let written = std::mem::take(&mut statement.sql);
            *statement = statement.with_sql(Postgres, &self.qualified(&written, schema));
            for directive in &mut statement.directives {
                match directive {
                    Directive::Revert { statement } => *statement = self.qualified(statement, schema),
                    Directive::Touches { names } | Directive::Job { tables: names, .. } => {
                        qualify_all(names, schema)
                    }
                    Directive::Backfill { expression, .. } => self.qualify_expression(expression, schema),
                    Directive::As { using, back, .. } => {
                        self.qualify_expression(using, schema);
                        self.qualify_expression(back, schema);
                    }
                    Directive::Irreversible
                    | Directive::Run(_)
                    | Directive::Compatible
                    | Directive::Copy
                    | Directive::History { .. }
                    | Directive::Opaque => {}
                }
            }
            let is_shared = statement.has_public_path
                || !(is_code(statement)
                    || names_template(&statement.sql, &template)
                    || unqualified_object(statement).is_some());
            if is_shared && let Some(sql::Statement::CreateTable(create)) = statement.parsed() {
                self.shared.insert((Namespace::Relation, create.name.name.clone()));
            }
            statement.part =
                Some(if is_shared { Part::Shared } else { Part::Tenants { template: template.clone() } });
        }
    }

    /// Gives their schema to the names in the `touches` of a file.
    pub(crate) fn resolve_touches(&self, names: &mut [String]) {
        if let Some(template) = &self.template {
            qualify_all(names, template);
        }
    }

    /// `schema` is the first one in the search path.
    fn qualified(&mut self, text: &str, schema: &str) -> String {
        let (mut qualified, mut copied) = (String::new(), 0);
        for name in sql::unqualified_names(text).unwrap_or_default() {
            let start = name.start;
            if self.belongs_to(name, schema) {
                qualified.extend([&text[copied..start], schema, "."]);
                copied = start;
            }
        }
        qualified + &text[copied..]
    }

    fn qualify_expression(&mut self, expression: &mut String, schema: &str) {
        const SELECT: &str = "SELECT ";
        *expression = self.qualified(&format!("{SELECT}{expression}"), schema).split_off(SELECT.len());
    }

    /// True when a name is to be written with this schema. Notes the names that are new.
    fn belongs_to(&mut self, Unqualified { name, namespace, lookup, .. }: Unqualified, schema: &str) -> bool {
        let (is_system, key) = (name.starts_with("pg_"), (namespace, name));
        let is_elsewhere = is_system || self.shared.contains(&key);
        let own = if schema == DEFAULT_SCHEMA { &mut self.shared } else { &mut self.in_template };
        match lookup {
            Lookup::Temporary => {
                self.temporary.insert(key);
                false
            }
            Lookup::Created | Lookup::NewName => {
                self.temporary.remove(&key);
                own.insert(key);
                lookup == Lookup::Created
            }
            _ if self.temporary.contains(&key) => false,
            Lookup::Changed => own.contains(&key) || !is_elsewhere,
            // A table is also a type. The server's own types come first, and tables are called `date` or `line`.
            Lookup::Used if namespace == Namespace::Type && !own.contains(&key) => {
                !is_listed(BUILT_IN_TYPES, &key.1) && own.contains(&(Namespace::Relation, key.1))
            }
            Lookup::Used => own.contains(&key) || (namespace == Namespace::Relation && !is_elsewhere),
        }
    }
}

fn qualify_all(names: &mut [String], schema: &str) {
    names.iter_mut().filter(|name| !name.contains('.')).for_each(|name| *name = format!("{schema}.{name}"));
}

/// Code may name anything.
fn is_code(statement: &ScriptStatement) -> bool {
    matches!(
        statement.parsed(),
        None | Some(
            sql::Statement::Do { .. } | sql::Statement::Query(Query::Value(_) | Query::Select | Query::Other)
        )
    ) || statement.says(&Directive::Opaque)
}

/// The first relation that a statement names without a schema, or other object that it changes.
fn unqualified_object(statement: &ScriptStatement) -> Option<String> {
    let mut names = sql::unqualified_names(&statement.sql).ok()?.into_iter();
    Some(
        names
            .find(|name| {
                name.lookup == Lookup::Changed
                    || (name.namespace == Namespace::Relation && name.lookup != Lookup::NewName)
            })?
            .name,
    )
}

fn names_template(sql: &str, template: &str) -> bool {
    if is_distinct(template) { has_word(sql, template) } else { mentions(sql, template).next().is_some() }
}

/// A text in dollar quotes counts as code.
pub(crate) fn has_in_string(sql: &str, word: &str) -> bool {
    pieces(Postgres, sql).filter(|piece| piece.kind == Kind::Text && names_template(piece.text, word)).any(
        |piece| {
            let body = piece.text.strip_prefix('$').and_then(|text| text.split_once('$'));
            body.is_none_or(|(_, body)| has_in_string(body, word))
        },
    )
}

/// What a statement must leave as it is: the objects of the other part.
pub(crate) struct Boundary {
    template: String,
    part: Part,
    others: Schema,
    schemas: usize,
    namesakes: Option<Namesakes>,
}

impl Boundary {
    /// `catalog` is the one before the statement.
    pub(crate) fn of(statement: &ScriptStatement, catalog: &Catalog) -> Option<Self> {
        let (part, template) = (statement.part.clone()?, catalog.schema.template()?.to_owned());
        let (schemas, namesakes) = (catalog.objects("schema").count(), Namesakes::of(&template, &catalog.schema));
        let boundary = Self { template, part, others: Schema::default(), schemas, namesakes };
        Some(Self { others: boundary.others_in(&catalog.schema), ..boundary })
    }

    fn others_in(&self, schema: &Schema) -> Schema {
        let objects = schema.objects.iter().map(|(kind, objects)| (kind.clone(), self.others_among(objects)));
        Schema { tables: self.others_among(&schema.tables), objects: objects.collect() }
    }

    fn others_among<T: Clone>(&self, objects: &BTreeMap<String, T>) -> BTreeMap<String, T> {
        let others = objects.iter().filter(|(name, _)| Part::of(name, &self.template) != self.part);
        others.map(|(name, object)| (name.clone(), object.clone())).collect()
    }

    /// Refuses statements that a rule took together if they cross it. `catalog` is the one after them.
    pub(crate) fn check(
        &self,
        statements: &[ScriptStatement],
        drafts: &Drafts,
        catalog: &Catalog,
    ) -> Result<(), Refused> {
        if catalog.objects("schema").count() > self.schemas {
            return Err(Refused::SchemaBesideTenants);
        }
        if let Some(namesakes) = &self.namesakes {
            namesakes.check(statements, drafts, &catalog.schema)?;
        }
        if statements.iter().any(|statement| has_in_string(&statement.sql, &self.template)) {
            return Err(refusal!(TemplateInString { template: self.template }));
        }
        let changed =
            self.others_in(&catalog.schema).differences(&self.others).pop().map(|difference| difference.owner);
        let is_mixed = statements.iter().any(|statement| statement.part.as_ref() != Some(&self.part));
        if self.part == Part::Shared || is_mixed {
            let reached = changed.or_else(|| is_mixed.then(|| self.template.clone()));
            return reached.map_or(Ok(()), |object| Err(refusal!(SharedChangeReachesTenants { object })));
        }

        let writes = statements.iter().filter_map(ScriptStatement::parsed).flat_map(sql::Statement::writes);
        let written =
            writes.map(|write| write.table.printed()).find(|table| self.others.tables.contains_key(table));
        let is_of_tenant = statements
            .iter()
            .any(|statement| is_code(statement) || names_template(&statement.sql, &self.template));
        let named = statements.iter().filter(|_| !is_of_tenant).find_map(unqualified_object);
        changed.or(written).or(named).map_or(Ok(()), |object| Err(refusal!(TenantChangesShared { object })))
    }
}

/// Gives a statement's steps its part, once they are complete. A shared step must not name the template: it would miss the tenants.
pub(crate) fn assign_part(
    statement: &ScriptStatement,
    drafts: &mut Drafts,
    catalog: &Catalog,
) -> Result<(), Refused> {
    let Some(template) = catalog.schema.template() else { return Ok(()) };
    for step in drafts.steps.iter_mut().map(|draft| &mut draft.step) {
        step.part.clone_from(&statement.part);
        if step.part == Some(Part::Shared) && step.sql_mut().iter().any(|text| names_template(text, template)) {
            return Err(refusal!(SharedChangeReachesTenants { object: template }));
        }
    }
    // A tenant would replace that name with its own.
    let is_namesake = |table: &&String| {
        let mut columns = catalog.schema.tables.get(*table).into_iter().flat_map(|known| &known.columns);
        is_distinct(template)
            && is_in(table, template)
            && *table != template
            && (bare(table) == template || columns.any(|column| column.name == template))
    };
    if let Some(table) = drafts.touches.iter().find(is_namesake) {
        return Err(refusal!(NamedLikeTemplate { table, template }));
    }
    Ok(())
}

/// Statements for one session, each after the search path of its part.
#[derive(Default)]
pub(crate) struct SessionScript {
    pub(crate) statements: Vec<String>,
    part: Option<Part>,
}

impl SessionScript {
    pub(crate) fn push(&mut self, sql: &str, part: Option<&Part>) {
        if self.part.as_ref() != part {
            self.part = part.cloned();
            self.statements.push(sql::set_search_path(part.and_then(Part::template)));
        }
        self.statements.push(sql.to_owned());
    }
}

#[cfg(test)]
mod tests;
