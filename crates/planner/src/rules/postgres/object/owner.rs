//! Who owns what a change creates: the agent's role, unless the file names another. Views and SECURITY DEFINER routines act with their
//! owner's rights, and the agent's role may bypass row security.

use crate::rules::postgres::column;
use crate::rules::postgres::object::function;
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::words::{self, Words, significant};
use crate::rules::reader::Lexeme;
use sqlparser::ast::Statement;
use sqlparser::tokenizer::Token;

/// Kinds of objects with an owner, as statements write them and as the catalog has them.
const KINDS: [(&str, &str); 16] = [
    ("TABLE", "table"),
    ("FOREIGN TABLE", "table"),
    ("MATERIALIZED VIEW", "table"),
    ("VIEW", "view"),
    ("SEQUENCE", "sequence"),
    ("FUNCTION", "function"),
    ("PROCEDURE", "function"),
    ("ROUTINE", "function"),
    ("AGGREGATE", "aggregate"),
    ("TYPE", "type"),
    ("DOMAIN", "type"),
    ("SCHEMA", "schema"),
    ("COLLATION", "collation"),
    ("STATISTICS", "statistics"),
    ("TEXT SEARCH CONFIGURATION", "text search configuration"),
    ("TEXT SEARCH DICTIONARY", "text search dictionary"),
];

/// The object that a statement creates or alters.
struct Owned {
    keywords: &'static str,
    kind: &'static str,
    name: Name,
    /// With their brackets; empty when they are left out.
    arguments: String,
    /// As the catalog has it.
    key: String,
}

impl Owned {
    fn read(rule: &Rule<'_>, words: &mut Words) -> Option<Self> {
        let (keywords, kind) = KINDS.into_iter().find(|(keywords, _)| words.words(&name::words_in(keywords)))?;
        let _ = words.words(&["IF", "EXISTS"]) || words.words(&["IF", "NOT", "EXISTS"]);
        words.word("ONLY");
        let name = words.name().ok()?;
        let arguments = if matches!(kind, "function" | "aggregate") { words.arguments() } else { String::new() };
        let key = match kind {
            "schema" => as_printed(&name.name),
            "function" => match words::parsed(&format!("DROP FUNCTION {}{arguments}", name.sql())) {
                Some(Statement::DropFunction(read)) => function::key(rule, &name, read.func_desc.first()?),
                _ => name.key(),
            },
            _ => name.key(),
        };
        Some(Self { keywords, kind, name, arguments, key })
    }

    /// The object and the role of `ALTER ... OWNER TO role`.
    fn handed_over(rule: &Rule<'_>, sql: &str) -> Option<(Self, Token)> {
        let tokens = significant(sql);
        let [first, named @ .., owner, to, role] = &tokens[..] else { return None };
        (first.is_word("ALTER") && owner.is_word("OWNER") && to.is_word("TO")).then_some(())?;
        let mut words = Words::new(named);
        Self::read(rule, &mut words).filter(|_| words.is_empty()).map(|owned| (owned, role.clone()))
    }

    fn is_new(&self, rule: &Rule<'_>) -> bool {
        let catalog = &*rule.catalog;
        let has_sequence = |table: Name| {
            let columns = rule.assumed(table.clone()).table.columns;
            columns.iter().any(|known| column::sequence_of(&table, &known.name) == self.name)
        };
        // What the parser does not know is in the catalog under its quoted name.
        let is_created =
            |kind| [&self.key, &self.name.sql()].iter().any(|key| catalog.is_object_created_here(kind, key));
        match self.kind {
            "table" => catalog.is_created_here(&self.key),
            "function" => is_created("function") || is_created("procedure"),
            "sequence" if catalog.created_tables().filter_map(|key| Name::from_key(key)).any(has_sequence) => true,
            kind => is_created(kind),
        }
    }

    fn owner_to(&self, role: &Token) -> String {
        let name = if self.kind == "schema" { q(&self.name.name) } else { self.name.sql() };
        format!("ALTER {} {name}{} OWNER TO {role}", self.keywords, self.arguments)
    }
}

/// The plan, if the statement gives another owner to an object that this change created.
pub(crate) fn of_new(rule: &Rule<'_>) -> Option<Drafts> {
    let (owned, role) = Owned::handed_over(rule, &rule.statement.sql)?;
    (owned.is_new(rule) && rule.statement.directed_revert().is_none()).then_some(())?;
    let Owned { kind, key, .. } = &owned;
    let step = Draft::traceless(format!("owner of {key}"), Phase::Expand, together(owned.owner_to(&role)))
        .why("This change created it: a rollback drops it, whoever owns it.");
    Some(match *kind {
        "table" => on(key, vec![step.holds(key, ACCESS_EXCLUSIVE)]),
        // So that it does not split an exchange.
        "view" | "function" => anywhere(vec![step.makes(kind, key, None)]),
        _ => anywhere(vec![step]),
    })
}

/// Keeps a view or routine that begins to act as its owner from bypassing row security. A new one gets the owner that the file names in
/// the same transaction. Otherwise, if it belongs to the agent's role, that role must not bypass any policy.
pub(crate) fn guard(rule: &Rule<'_>, drafts: &mut Drafts) {
    let (Some((acting, exists)), Some(draft)) = (acting_as_owner(rule), drafts.steps.last_mut()) else { return };
    let is_agent =
        |role: &Token| ["CURRENT_USER", "CURRENT_ROLE", "SESSION_USER"].iter().any(|word| role.is_word(word));
    let mut later = rule.later.iter().filter_map(|statement| Owned::handed_over(rule, &statement.sql));
    match (later.rfind(|(owned, _)| !exists && owned.key == acting.key), &mut draft.step.forward) {
        (Some((owned, role)), Action::Statements { statements, transactional: true }) if !is_agent(&role) => {
            let fill = statements.last_mut().filter(|_| acting.kind == "table").and_then(without_data);
            statements.push(owned.owner_to(&role));
            // A refresh reads as the owner.
            statements.extend(fill.map(|()| format!("REFRESH MATERIALIZED VIEW {}", acting.name.sql())));
        }
        _ => draft.require([catalog_assertion(
            format!("{} does not bypass row security", acting.key),
            bypassing(rule, &acting, exists),
        )]),
    }
}

/// The object that the statement lets act with its owner's rights, and true if it existed before this change.
fn acting_as_owner(rule: &Rule<'_>) -> Option<(Owned, bool)> {
    let tokens = significant(&rule.statement.sql);
    let mut words = Words::new(&tokens);
    let alters = words.one_of(&["CREATE", "ALTER"])? == "ALTER";
    let replaces = words.words(&["OR", "REPLACE"]);
    words.word("RECURSIVE");
    let acting = Owned::read(rule, &mut words)?;
    let acts_as_owner = match acting.keywords {
        "MATERIALIZED VIEW" => !alters,
        "VIEW" if alters => {
            words::plain(&words.text()).iter().any(|word| word == "security_invoker") && !is_invoker(words, "SET")
        }
        "VIEW" => !is_invoker(words.take_until(&["AS"]), "WITH"),
        "FUNCTION" | "PROCEDURE" | "ROUTINE" => {
            words.rest.windows(2).any(|pair| pair[0].is_word("SECURITY") && pair[1].is_word("DEFINER"))
        }
        _ => false,
    };
    let is_known = rule.catalog.is_complete && rule.object(acting.kind, &acting.key).is_some();
    let exists = (alters || (replaces && is_known)) && !acting.is_new(rule);
    acts_as_owner.then_some((acting, exists))
}

/// True when the options of a view, which follow `keyword`, switch `security_invoker` on.
fn is_invoker(mut head: Words, keyword: &str) -> bool {
    let is_on =
        |value: &Token| name::is_listed("true on yes 1", value.to_string().to_lowercase().trim_matches('\''));
    head.skip_past(keyword)
        && head.skip_past("security_invoker")
        && (!head.symbol("=") || head.rest.first().is_some_and(is_on))
}

/// Makes a materialized view start empty. `None` when it does so already.
fn without_data(create: &mut String) -> Option<()> {
    match &significant(create)[..] {
        [.., with, no, data] if with.is_word("WITH") && no.is_word("NO") && data.is_word("DATA") => return None,
        [.., with, data] if with.is_word("WITH") && data.is_word("DATA") => {
            create.truncate(create.to_ascii_uppercase().rfind("WITH")?);
        }
        _ => {}
    }
    create.push_str("\nWITH NO DATA");
    Some(())
}

/// The query that finds an agent whose role bypasses row security, in a database that has some or is about to.
fn bypassing(rule: &Rule<'_>, acting: &Owned, exists: bool) -> String {
    let is_planned = rule.catalog.schema.tables.values().any(|table| Options::of(table).has_row_security)
        || rule.later.iter().any(|later| words::plain(&later.sql).join(" ").contains("enable row level security"));
    let in_use =
        if is_planned { "" } else { " AND EXISTS (SELECT FROM pg_catalog.pg_class WHERE relrowsecurity)" };
    let invoker = if acting.kind == "view" && rule.target.version >= 15 {
        ", or create it WITH (security_invoker)"
    } else {
        ""
    };
    let Owned { keywords, key, .. } = acting;
    let alter = format!("`ALTER {keywords} {key} OWNER TO ...` with the owner of your tables");
    let (remedy, switches) = match exists {
        true => (format!("apply {alter} in an earlier change"), format!(" AND EXISTS ({})", as_invoker(acting))),
        false => (format!("add {alter} to the file{invoker}"), String::new()),
    };
    format!(
        "SELECT 'it would belong to ' || rolname || ', which bypasses row policies' AS problem, {} AS remedy \
         FROM pg_catalog.pg_roles WHERE rolname = current_user AND (rolbypassrls OR rolsuper){in_use}{switches}",
        literal(&remedy)
    )
}

/// A query for the object, if it belongs to the role of the outer query and still acts as its caller. Every overload counts.
fn as_invoker(Owned { kind, name, .. }: &Owned) -> String {
    let (schema, name) = (format!("to_regnamespace({})", literal(&q(&name.schema))), literal(&name.name));
    match *kind {
        "view" => format!(
            "SELECT FROM pg_catalog.pg_class WHERE relnamespace = {schema} AND relname = {name} AND relowner = pg_roles.oid \
             AND reloptions::text ~* 'security_invoker=(t|y|on|1)'"
        ),
        _ => format!(
            "SELECT FROM pg_catalog.pg_proc WHERE pronamespace = {schema} AND proname = {name} AND proowner = pg_roles.oid \
             AND NOT prosecdef"
        ),
    }
}
