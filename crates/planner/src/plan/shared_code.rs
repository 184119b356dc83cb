//! A view or routine has one definition at a time: when an upgrade replaces it, the old release gets the new one.

use crate::catalog::Catalog;
use crate::draft::{Draft, Drafted, Object};
use crate::script::Directive;
use crate::wording::hazard;
use lockstep_core::Engine;
use lockstep_sql::token::{Token, tokens};

/// Names each view and routine that an upgrade replaces in place. A drop and a CREATE need an approval instead.
pub(super) fn warn(engine: Engine, drafted: &mut Drafted<'_>, before: &Catalog, after: &Catalog) {
    let is_changed = |object: &&Object| {
        let [old, new] = [before, after].map(|catalog| catalog.object(object.kind, &object.name));
        ["view", "function", "procedure"].contains(&object.kind)
            && old.zip(new).is_some_and(|(old, new)| body(engine, old) != body(engine, new))
    };
    for (statement, drafts) in drafted {
        if !statement.is_of_upgrade() || statement.says(&Directive::Compatible) {
            continue;
        }
        let unapproved = drafts.steps.iter().filter(|draft| !draft.step.needs_approval);
        if let Some(what) = unapproved.filter_map(Draft::made).find(is_changed).cloned() {
            drafts.warn(hazard!(DefinitionShared { what }));
        }
    }
}

/// PostgreSQL stores a dollar-quoted body as written, so a function that a file merely repeats compares equal.
fn body(engine: Engine, definition: &str) -> Vec<String> {
    let whole = tokens(engine, definition);
    let body = whole.iter().find_map(Token::dollar_body).unwrap_or(definition);
    tokens(engine, body).into_iter().map(|token| token.value).collect()
}
