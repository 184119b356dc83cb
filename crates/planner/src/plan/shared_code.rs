//! A view or routine has one definition at a time: when an upgrade replaces it, the old release gets the new one.

use super::Redefinition;
use crate::catalog::Catalog;
use crate::catalog::default::normalized;
use crate::draft::{Drafted, Object};
use crate::script::Directive;
use crate::wording::hazard;
use lockstep_core::Engine;
use lockstep_sql::token::{Reader, Token, tokens};

/// Names each view and routine that an upgrade replaces in place. A drop and a CREATE need an approval instead.
pub(super) fn warn(engine: Engine, drafted: &mut Drafted<'_>, before: &Catalog, after: &Catalog) {
    let is_changed = |object: &&Object| {
        let [old, new] = [before, after].map(|catalog| catalog.object(object.kind, &object.name));
        ["view", "function", "procedure"].contains(&object.kind)
            && old.zip(new).is_some_and(|(old, new)| Behavior::of(engine, old) != Behavior::of(engine, new))
    };
    for (statement, drafts) in drafted.iter_mut().filter(|(statement, _)| statement.is_of_upgrade()) {
        let replacements = drafts.steps.iter().filter_map(|draft| Some((draft, draft.made().filter(is_changed)?)));
        for (needs_approval, what) in
            Vec::from_iter(replacements.map(|(draft, object)| (draft.step.needs_approval, object.clone())))
        {
            drafts.redefines.push(Redefinition::Code(what.name.clone()));
            if !needs_approval && !statement.says(&Directive::Compatible) {
                drafts.warn(hazard!(DefinitionShared { what }));
            }
        }
    }
}

/// The parts of a definition that decide what a call returns.
#[derive(PartialEq)]
struct Behavior {
    body: Vec<String>,
    is_strict: bool,
    runs_as_owner: bool,
    has_settings: bool,
    /// The defaults of parameters, and the values of settings.
    constants: Vec<String>,
}

impl Behavior {
    /// PostgreSQL stores a dollar-quoted body as written, so a function that a file merely repeats compares equal.
    fn of(engine: Engine, definition: &str) -> Self {
        let whole = tokens(engine, definition);
        let body = whole.iter().find_map(Token::dollar_body).unwrap_or(definition);
        let says = |phrases: &[&str]| Reader::new(&whole).find(phrases).is_some();
        let is_assignment =
            |token: &Token| token.is_word("default") || token.is_word("to") || token.is_symbol("=");
        let assigned = whole.windows(2).filter(|pair| is_assignment(&pair[0]));
        Self {
            body: tokens(engine, body).into_iter().map(|token| token.value).collect(),
            is_strict: says(&["strict", "returns null"]),
            runs_as_owner: says(&["security definer"]),
            has_settings: says(&["set"]),
            constants: assigned.map(|pair| normalized(engine, &pair[1].text)).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Behavior, Engine};

    #[test]
    fn a_function_changes_with_its_attributes_but_not_with_their_spelling() {
        let of =
            |head: &str| Behavior::of(Engine::Postgres, &format!("CREATE FUNCTION f{head} AS $$ SELECT a $$"));
        for (printed, written, is_same) in [
            ("(a integer) RETURNS integer STRICT", "(a int) RETURNS int RETURNS NULL ON NULL INPUT", true),
            ("(a text DEFAULT 'x'::text) SET search_path TO 'app'", "(a text = 'x') SET search_path = app", true),
            ("(a integer)", "(a int) STRICT", false),
            ("(a integer)", "(a int) SECURITY DEFINER", false),
            ("(a integer)", "(a int) SET timezone FROM CURRENT", false),
            ("(a integer DEFAULT 1)", "(a int DEFAULT 2)", false),
        ] {
            assert_eq!(of(printed) == of(written), is_same, "{written}");
        }
    }
}
