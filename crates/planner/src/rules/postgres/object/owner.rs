//! Who owns what a change creates: the agent's role, unless the file names another. Views and SECURITY DEFINER routines act with their
//! owner's rights, and the agent's role may bypass row security.

use crate::rules::postgres::object::Object;
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::{column, undo_log};

/// The object and the role of `ALTER ... OWNER TO role`.
fn handed_over(rule: &Rule<'_>, words: Reader<'_>) -> Option<(Object, String)> {
    let mut words = words.after("ALTER")?;
    let owned = Object::read(rule.catalog, &mut words).ok()?;
    let [role] = words.after("OWNER TO")?.rest else { return None };
    Some((owned, role.text.clone()))
}

/// True when this change made it, also as the sequence of a new table.
fn is_new(rule: &Rule<'_>, owned: &Object) -> bool {
    let has_sequence = |table: Name| {
        let columns = rule.assumed(table.clone()).table.columns;
        columns.iter().any(|known| column::sequence_of(&table, &known.name) == owned.name)
    };
    let mut tables = rule.catalog.created_tables().filter_map(|key| Name::from_key(key));
    owned.is_new(rule) || (owned.kind == "sequence" && tables.any(has_sequence))
}

/// The plan, if the statement gives another owner to an object that this change created.
pub(crate) fn of_new(rule: &Rule<'_>, words: Reader<'_>) -> Option<Drafts> {
    let (owned, role) = handed_over(rule, words)?;
    (is_new(rule, &owned) && rule.statement.directed_revert().is_none()).then_some(())?;
    let (key, forward) = (&owned.key(), together(owned.alter(format!("OWNER TO {role}"))));
    let step = Draft::traceless(format!("owner of {key}"), Phase::Expand, forward)
        .why("This change created it: a rollback drops it, whoever owns it.")
        .role(Role::Attribute);
    Some(match owned.kind {
        "table" => on(key, vec![step.holds(key, ACCESS_EXCLUSIVE)]),
        _ => anywhere(vec![owned.made_by(step)]),
    })
}

/// Keeps a view or routine that begins to act as its owner from bypassing row security. A new one gets the owner that the file names in
/// the same transaction. Otherwise the agent's role must not bypass any policy, and a materialized view keeps the owner who refreshes it.
pub(crate) fn guard(rule: &mut Rule<'_>, words: Reader<'_>, drafts: &mut Drafts) {
    let (Some((acting, exists)), Some(draft)) = (acting_as_owner(rule, words), drafts.steps.last_mut()) else {
        return;
    };
    let is_agent = |role: &str| name::is_listed("current_user current_role session_user", &role.to_lowercase());
    let mut later = rule.later.iter().filter_map(|later| handed_over(rule, Reader::new(&lex(&later.sql))));
    let named = later.rfind(|(owned, _)| !exists && owned.key() == acting.key());
    let named =
        named.filter(|(_, role)| !is_agent(role)).map(|(owned, role)| owned.alter(format!("OWNER TO {role}")));
    let former = undo_log::former_owner(rule.catalog, &acting.drop()).filter(|_| acting.kind == "table");
    let is_named = named.is_some();
    if let (Some(owner), Action::Statements { statements, transactional: true }) =
        (named.or(former), &mut draft.step.forward)
    {
        let is_emptied = acting.kind == "table" && statements.last_mut().is_some_and(without_data);
        statements.push(owner);
        statements.extend(is_emptied.then(|| undo_log::refreshing(&acting.name.sql())));
        if is_named {
            return;
        }
    }
    let name = format!("{} does not bypass row security", acting.key());
    draft.require([catalog_assertion(name, bypassing(rule, &acting, exists))]);
}

/// The object that the statement lets act with its owner's rights, and true if it existed before this change.
fn acting_as_owner(rule: &Rule<'_>, mut words: Reader<'_>) -> Option<(Object, bool)> {
    let alters = words.one_of(&["CREATE", "ALTER"])? == "ALTER";
    let replaces = words.word("OR REPLACE");
    words.word("RECURSIVE");
    let acting = Object::read(rule.catalog, &mut words).ok()?;
    let acts_as_owner = match acting.keywords {
        "MATERIALIZED VIEW" => !alters,
        "VIEW" if alters => {
            words.rest.iter().any(|token| token.names("security_invoker")) && !is_invoker(words, "SET")
        }
        "VIEW" => !is_invoker(words.take_until(&["AS"]), "WITH"),
        _ => acting.kind == "function" && words.skip_past("SECURITY DEFINER"),
    };
    let is_known = rule.catalog.is_complete && acting.definition(rule).is_some();
    let exists = (alters || (replaces && is_known)) && !is_new(rule, &acting);
    acts_as_owner.then_some((acting, exists))
}

/// True when the options of a view, which follow `keyword`, switch `security_invoker` on.
fn is_invoker(mut head: Reader<'_>, keyword: &str) -> bool {
    let is_on = |value: &Token| name::is_listed("= true on yes 1", value.text.to_lowercase().trim_matches('\''));
    head.skip_past(keyword);
    let mut options = head.group().into_iter().flat_map(Reader::items);
    options.any(|option| option.after("security_invoker").is_some_and(|value| value.rest.iter().all(is_on)))
}

/// Makes a materialized view start empty. False when it does so already.
fn without_data(create: &mut String) -> bool {
    let tokens = lex(create);
    let mut words = Reader::new(&tokens);
    *create = format!("{}\nWITH NO DATA", words.take_until(&["WITH DATA", "WITH NO DATA"]).text());
    !words.is_word("WITH NO DATA")
}

/// The query that finds an agent whose role bypasses row security, in a database that has some or is about to.
fn bypassing(rule: &Rule<'_>, acting: &Object, exists: bool) -> String {
    let is_planned = rule.catalog.schema.tables.values().any(|table| Options::of(table).has_row_security)
        || rule.later.iter().any(|later| {
            plain_words(Engine::Postgres, &later.sql).join(" ").contains("enable row level security")
        });
    let in_use =
        if is_planned { "" } else { " AND EXISTS (SELECT FROM pg_catalog.pg_class WHERE relrowsecurity)" };
    let has_choice = acting.kind == "view" && rule.target.version >= 15;
    let invoker = if has_choice { ", or create it WITH (security_invoker)" } else { "" };
    let alter = format!("`ALTER {} {} OWNER TO ...` with the owner of your tables", acting.keywords, acting.key());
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
fn as_invoker(Object { kind, name, .. }: &Object) -> String {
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
