//! Where SQL names the template schema, for which each tenant puts its own.
//!
//! Literals and the bodies of functions hold SQL too, so quotes are looked through. A [distinct](is_distinct) name counts wherever it
//! stands. Any other, such as `template`, may also be a column or a value, and counts only where a schema belongs.

use super::{DEFAULT_SCHEMA, quote_if_needed};
use crate::Kind;
use crate::token::{Token, tokens};
use lockstep_core::Engine::Postgres;

/// They begin names of the server and of Lockstep.
const RESERVED_PREFIXES: [&str; 8] =
    ["current_", "information_", "lockstep_", "pg_", "search_", "session_", "set_", "to_"];

/// A place where a text names the template.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mention<'a> {
    /// The position of the name, in bytes.
    pub start: usize,
    /// The [first word](first_word) of the name that it qualifies.
    pub object: Option<&'a str>,
}

/// True for a name that a template can have.
pub fn is_valid(name: &str) -> bool {
    let is_reserved =
        [DEFAULT_SCHEMA, "information_schema", "lockstep"].contains(&name) || name.starts_with("pg_");
    is_distinct(name) || (quote_if_needed(name) == name && !is_reserved)
}

/// True for a name such as `tenant_template`, which means nothing else.
pub fn is_distinct(name: &str) -> bool {
    name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_'))
        && !name.starts_with(|first: char| first.is_ascii_digit())
        && name.contains('_')
        && (name.contains("template") || !RESERVED_PREFIXES.iter().any(|prefix| name.starts_with(prefix)))
}

/// The positions at which a word stands whole, whatever it means there.
pub fn occurrences(text: &str, word: &str) -> impl Iterator<Item = usize> {
    let starts = text.match_indices(word).map(|(start, _)| start);
    starts
        .filter(|start| !text[..*start].ends_with(is_letter) && !text[start + word.len()..].starts_with(is_letter))
}

/// The places where a text names the template. An alias and a file name look like a schema: their [`Mention::object`] tells them apart.
pub fn mentions<'a>(text: &'a str, template: &'a str) -> impl Iterator<Item = Mention<'a>> {
    occurrences(text, template).filter_map(|start| {
        let (before, after) = (&text[..start], &text[start + template.len()..]);
        let object = qualified_object(before, after);
        (is_distinct(template) || object.is_some() || is_schema(before, after))
            .then_some(Mention { start, object })
    })
}

/// The strings and bodies in a user's SQL in which an ordinary word may or may not mean the template.
pub fn ambiguous_strings(sql: &str, template: &str) -> Vec<String> {
    let tokens = tokens(Postgres, sql);
    let is_ambiguous = |(at, token): &(usize, &Token)| {
        let word =
            |offset| at.checked_add_signed(offset).and_then(|at| tokens.get(at)).map(|one| one.value.as_str());
        let is_cast = word(1) == Some(":") && matches!(word(3), Some("regclass" | "regconfig" | "regtype"));
        match token.dollar_body().filter(|_| matches!(word(-1), Some("as" | "do" | "plpgsql"))) {
            Some(body) => !begins_own_function(&tokens[..*at]) && is_ambiguous_code(body, template),
            None => !is_cast && word(-2) != Some("setval") && mentions(&token.text, template).next().is_some(),
        }
    };
    let strings =
        tokens.iter().enumerate().filter(|(_, token)| token.kind == Kind::Text && !is_distinct(template));
    strings.filter(is_ambiguous).map(|(_, token)| token.text.clone()).collect()
}

/// True when the last statement creates one of Lockstep's functions, which the planner has checked.
fn begins_own_function(tokens: &[Token]) -> bool {
    let statement = tokens.rsplit(|token| token.is_symbol(";")).next().unwrap_or_default();
    let name = statement.iter().take_while(|token| !token.is_symbol("(")).last();
    name.is_some_and(|name| name.value.trim_start_matches(['~', '!']).starts_with("lockstep_"))
}

/// Code that has the word in another place may declare a variable of that name, or compute a schema from it.
fn is_ambiguous_code(body: &str, template: &str) -> bool {
    let has_namesake = occurrences(body, template).count() > mentions(body, template).count();
    let qualifies = |start: usize| body[start + template.len()..].trim_start_matches('"').starts_with('.');
    let takes_schemas =
        ["execute", "information_schema", "pg_"].iter().any(|word| body.to_lowercase().contains(word));
    (has_namesake && (takes_schemas || occurrences(body, template).any(qualifies)))
        || !ambiguous_strings(body, template).is_empty()
}

/// The letters, digits and underscores that a name begins with, inside its quotes.
pub fn first_word(name: &str) -> &str {
    name.trim_start_matches('"').split(|character| !is_letter(character)).next().unwrap_or_default()
}

fn is_letter(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

fn is_padding(character: char) -> bool {
    character.is_whitespace() || matches!(character, '"' | '\'')
}

fn qualified_object<'a>(before: &str, after: &'a str) -> Option<&'a str> {
    let name = after.trim_start_matches('"').strip_prefix('.')?;
    let object = first_word(name);
    // In a path or an address, these are no operators.
    let is_joined = before.trim_end_matches('"').ends_with(['.', '@', '/', '-']) && !before.ends_with("*/");
    let is_call = name.trim_start_matches('"')[object.len()..].trim_start_matches(is_padding).starts_with('(');
    ((!object.is_empty() || name.starts_with('"')) && (!is_joined || is_call)).then_some(object)
}

/// True for a word between these texts that is a schema, although no name follows it.
fn is_schema(before: &str, after: &str) -> bool {
    let [last, _] = last_words(before);
    let cast = after.trim_start_matches(is_padding).strip_prefix("::").unwrap_or_default();
    (last == "operator" && after.starts_with('.'))
        || last == "to_regnamespace"
        || cast.trim_start_matches("pg_catalog.").starts_with("regnamespace")
        || continues_schema_list(before)
}

/// True when the text ends with `SCHEMA` or `search_path`, and any number of names with their commas.
fn continues_schema_list(mut before: &str) -> bool {
    loop {
        before = before.trim_end_matches(is_padding);
        match last_words(before).each_ref().map(String::as_str) {
            ["search_path", _] | ["to", "search_path"] => return true,
            ["schema", "alter" | "create" | "drop" | "in" | "on" | "set"] => return before.ends_with(is_letter),
            _ => {}
        }
        let Some(list) = before.strip_suffix(',') else { return false };
        before = list.trim_end_matches(is_padding).trim_end_matches(is_letter).trim_end_matches('$');
    }
}

/// The last word and the one before it, in lower case.
fn last_words(text: &str) -> [String; 2] {
    let mut words = text.rsplit(|character| !is_letter(character)).filter(|word| !word.is_empty());
    std::array::from_fn(|_| words.next().unwrap_or_default().to_lowercase())
}

#[cfg(test)]
mod tests {
    use super::{ambiguous_strings, is_valid, mentions};

    /// `BASE` marks the schema.
    #[test]
    fn an_ordinary_word_counts_only_where_a_schema_belongs() {
        for marked in [
            r#"SELECT base, "base", t.base, 1-BASE.f() FROM "BASE"."base" t, BASE."~a" WHERE kind = 'base'"#,
            "COMMENT ON COLUMN BASE.base.id IS 'The base. Not a database.x, nor the base.'",
            "INSERT INTO BASE.a (schema, base) VALUES ('1_add-base.js', 'a@base.org', 'mail/base.html')",
            "UPDATE BASE.a SET schema = 'base' WHERE b LIKE 'base.%' OR c OPERATOR(BASE.=) 1",
            "GRANT SELECT ON ALL TABLES IN SCHEMA public, BASE TO base",
            "SET search_path TO '$user', 'BASE'; SELECT set_config('search_path', 'BASE', true), base",
            r#"SELECT to_regnamespace('"BASE"'), ''BASE''::pg_catalog.regnamespace"#,
            "UPDATE /* a */BASE.a SET b = nextval('BASE.s')",
        ] {
            let text = marked.replace("BASE", "base");
            let mut found = text.clone();
            mentions(&text, "base").for_each(|mention| found[mention.start..][..4].make_ascii_uppercase());
            assert_eq!(found, marked);
        }
    }

    #[test]
    fn a_string_that_may_name_the_template_is_ambiguous() {
        for (sql, count) in [
            ("SELECT 'base', nextval('base.s'::regclass), setval('base.s', 1)", 0),
            ("DO $$ BEGIN UPDATE a SET base = 'base'; END $$; DO $$ BEGIN DELETE FROM base.a; END $$", 0),
            ("SELECT 'base.html', $$base.users$$", 2),
            ("DO $$ BEGIN EXECUTE format('DELETE FROM %I.a', 'base'); END $$", 1),
            ("DO $$ BEGIN UPDATE a SET b = 'base.html'; END $$", 1),
            ("DO $$ DECLARE base record; BEGIN PERFORM base.id; END $$", 1),
        ] {
            assert_eq!(ambiguous_strings(sql, "base").len(), count, "{sql}");
        }
    }

    #[test]
    fn a_name_needs_no_quotes_and_is_not_reserved() {
        assert!(["template", "base", "tenant0", "tenant_template", "to_copy"].into_iter().all(is_valid));
        assert!(!["", "public", "lockstep", "pg_a", "default", "Base", "a-b"].into_iter().any(is_valid));
    }
}
