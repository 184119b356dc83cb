//! Spells each operation with the names that are in force at its place.

use super::clause::Action;
use super::identity::{Id, Identities};
use super::mention::Mention;
use super::operation::{Kind, Operation};
use crate::catalog::Catalog;
use crate::fold::sqlite::lookup::view;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_sql::token::{Token, tokens, verbatim};
use lockstep_sql::{is_mysql, quote};
use std::collections::BTreeMap;

/// The names of tables and columns at some place.
#[derive(Clone)]
struct Names<'a> {
    identities: &'a Identities,
    /// Those that are no longer the first.
    changed: BTreeMap<Id, String>,
}

impl Names<'_> {
    fn of(&self, id: Id) -> &str {
        self.changed.get(&id).unwrap_or(&self.identities[id].first_name)
    }

    fn follow(&mut self, operation: &Operation) {
        for change in &operation.changes {
            if let Action::Rename(to) = &change.action {
                self.changed.insert(change.subject, to.clone());
            }
        }
    }
}

/// `after` is the catalog after the written statements. Without it, no view has passed a rename.
pub(super) fn statements(
    engine: Engine,
    operations: Vec<Operation>,
    identities: &Identities,
    after: Option<&Catalog>,
) -> Vec<ScriptStatement> {
    let mut names = Names { identities, changed: BTreeMap::new() };
    let mut last_names = names.clone();
    operations.iter().for_each(|operation| last_names.follow(operation));

    let (mut statements, mut restated) = (Vec::with_capacity(operations.len()), Vec::new());
    for operation in operations {
        // SQLite renames a view's column along with that of its table. The other engines keep the name that was written.
        let after = after.filter(|_| engine == Engine::Sqlite);
        let output_names = after.map(|_| &last_names);
        let spelled = spelled(engine, &operation, &names, output_names);
        let is_interim = |one: &Mention| !identities[one.id].is_new && names.of(one.id) != last_names.of(one.id);
        if let Some(after) = after
            && operation.kind == Kind::View
            && operation.mentions.certain.iter().any(is_interim)
        {
            restated.extend(restating(&operation, after));
        }
        names.follow(&operation);
        statements.push(match spelled == tokens(engine, &operation.statement.sql) {
            true => operation.statement,
            false => operation.statement.with_sql(engine, &verbatim(&spelled)),
        });
    }
    statements.extend(restated);
    statements
}

fn spelled(
    engine: Engine,
    operation: &Operation,
    names: &Names<'_>,
    output_names: Option<&Names<'_>>,
) -> Vec<Token> {
    let mut spelled = operation.tokens.clone();
    for mention in operation.mentions.certain.iter().rev() {
        let Some(at) = mention.token else { continue };
        let (written, name) = (&operation.tokens[at], names.of(mention.id));
        let identity = &names.identities[mention.id];
        let is_same =
            if is_mysql(engine) && identity.table.is_none() { written.value == name } else { written.names(name) };
        let mut replacement = vec![if is_same { written.clone() } else { written.renamed(name) }];
        let output = match output_names {
            None => &written.value,
            Some(_) if identity.is_new => name,
            Some(last) => last.of(mention.id),
        };
        if mention.names_output && !replacement[0].names(output) {
            let alias = Token::new(engine, lockstep_sql::Kind::Name, &quote(engine, output));
            replacement.extend([Token::new(engine, lockstep_sql::Kind::Word, "AS"), alias]);
        }
        spelled.splice(at..=at, replacement);
    }
    spelled
}

/// SQLite keeps the text of a view, so one that was created on interim names gets its last text in the finish.
fn restating(creation: &Operation, after: &Catalog) -> Option<ScriptStatement> {
    let (_, sql) = view(after, &creation.object.as_ref()?.name)?;
    Some(ScriptStatement { restates_view: true, ..creation.statement.with_sql(Engine::Sqlite, sql) })
}
