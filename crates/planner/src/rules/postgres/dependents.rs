//! What depends on a table or a column. What the catalog shows is refused; the rest is checked on every node before the first step.

use crate::catalog::postgres::IndexDefinition;
use crate::catalog::table::{Identity, Options};
use crate::draft::{Draft, Drafts, Role, catalog_assertion};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::references;
use crate::fold::postgres::syntax::{full_name, lex, literal};
use crate::name::{self, is_of_word, joined, quote};
use crate::rules::postgres::constraint::foreign_key;
use crate::rules::postgres::dialect::{RuleContext, TableInfo};
use crate::rules::postgres::volatility::can_be_on_both;
use crate::rules::postgres::{body, sync};
use crate::script::Directive;
use crate::wording::{Hazard, Refused, hazard, refusal};
use lockstep_core::facts::{ObjectKind, ObjectRef};
use lockstep_core::schema::{Column, Constraint, ConstraintKind, Table};
use lockstep_core::step::{Action, Assertion};
use lockstep_sql::postgres::quote_if_needed;
use lockstep_sql::token::{Reader, Token};
use std::collections::BTreeSet;

/// Refuses to drop an index by which subscribers tell rows apart: in a published table, UPDATE and DELETE would fail.
pub(crate) fn refuse_identity(found: &TableInfo, index: &str) -> Result<(), Refused> {
    let is_identity = Options::of(&found.table).replica_identity == Identity::Index(index);
    if is_identity { Err(refusal!(ReplicaIdentity { index, table: found })) } else { Ok(()) }
}

/// Refuses a second column whose domain would give it a constraint or a default.
pub(crate) fn refuse_domain(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    there: &Column,
    to: &str,
) -> Result<(), Refused> {
    for data_type in [&*there.data_type, to] {
        if let Some(domain) =
            rule.catalog.domain(data_type).filter(|domain| domain.is_checked || domain.has_default)
        {
            let what = if domain.is_checked { "constraint" } else { "default" };
            return Err(refusal!(ShadowOfDomain { column: found.display_name(&there.name), data_type, what }));
        }
    }
    Ok(())
}

/// NOT NULL of rows within a row cannot be proven online: a check treats a row with a NULL in it as NULL.
pub(crate) fn refuse_composite(rule: &RuleContext<'_>, found: &TableInfo, column: &Column) -> Result<(), Refused> {
    if rule.catalog.is_composite(&column.data_type) && !found.is_empty_here() {
        return Err(refusal!(CompositeNotNull {
            column: found.display_name(&column.name),
            data_type: column.data_type,
            quoted: quote(&column.name)
        }));
    }
    Ok(())
}

/// An index or check in whose expressions the column stands.
pub(crate) fn comparing(table: &Table, column: &str) -> Option<String> {
    let compares = |index: IndexDefinition| {
        let tokens = lex(&index.body);
        let is_of_expression = |token: &Token| token.is_symbol("(") || token.text.ends_with("_ops");
        let is_more = |key: &Reader<'_>| key.rest.iter().any(is_of_expression);
        let mut words = Reader::new(tokens.get(1..).unwrap_or_default());
        let keys = words.group().into_iter().flat_map(Reader::items).filter(is_more);
        words.skip_past("WHERE");
        keys.chain([words]).any(|part| references::mentions(&part.text(), column))
    };
    let index = table.indexes.iter().find(|(_, index)| IndexDefinition::of(index).is_some_and(compares));
    let check = table.constraints.iter().find(|(_, constraint)| {
        constraint.kind == ConstraintKind::Check && references::mentions(&constraint.definition, column)
    });
    index.map(|(name, _)| format!("index {name}")).or_else(|| check.map(|(name, _)| format!("check {name}")))
}

/// An index, check or foreign key that would mean something else if the column had other values.
pub(crate) fn relying_on_values(rule: &RuleContext<'_>, found: &TableInfo, column: &str) -> Option<String> {
    let is_on_it =
        |key: &Constraint| key.kind == ConstraintKind::ForeignKey && key.columns.iter().any(|own| own == column);
    let own = found.table.constraints.iter().find(|(_, key)| is_on_it(key)).map(|(name, _)| name.clone());
    let key = own.or_else(|| Some(foreign_key::pointing_at_column(rule.catalog, &found.name, column).pop()?.name));
    comparing(&found.table, column).or(key.map(|name| format!("foreign key {name}")))
}

/// The functions that a table's triggers call, with their text.
fn trigger_functions<'a>(
    rule: &'a RuleContext<'_>,
    found: &TableInfo,
) -> impl Iterator<Item = (&'a String, &'a String)> + use<'a> {
    let table = found.name.key();
    let mut called = BTreeSet::new();
    for trigger in found.table.triggers.keys() {
        let uses = rule.catalog.uses(&ObjectRef::part(ObjectKind::Trigger, &table, trigger));
        called.extend(uses.iter().filter(|used| used.kind == ObjectKind::Function).map(|used| used.name.clone()));
    }
    rule.catalog.objects("function").filter(move |(function, _)| called.contains(*function))
}

/// Functions that take a row of the table, and that its triggers call, directly or through each other.
fn row_helpers<'a>(rule: &'a RuleContext<'_>, found: &'a TableInfo) -> Vec<(&'a String, &'a String)> {
    let is_called = |key: &str, caller: &str| {
        let Some((name, arguments)) = key.split_once('(') else { return false };
        [&found.name.name, "record", "anyelement"].iter().any(|row| references::mentions_type(arguments, row))
            && Name::from_key(name).is_some_and(|name| references::mentions_type(body::text(caller), &name.name))
    };
    let (mut callers, mut helpers) = (Vec::from_iter(trigger_functions(rule, found)), Vec::new());
    while let Some((_, caller)) = callers.pop() {
        let is_new = |one: &(&'a String, &'a String)| !helpers.contains(one) && is_called(one.0, caller);
        let called: Vec<_> = rule.catalog.objects("function").filter(is_new).collect();
        callers.extend(&called);
        helpers.extend(called);
    }
    helpers
}

/// True when the text says `NEW.column` or `OLD.column`.
fn is_of_row(text: &str, column: &str) -> bool {
    let plain = text.to_lowercase().replace(|one: char| one.is_whitespace() || one == '"', "");
    ["new.", "old."].iter().any(|row| {
        let field = format!("{row}{}", column.to_lowercase());
        plain.match_indices(&field).any(|(at, _)| !plain[at + field.len()..].starts_with(is_of_word))
    })
}

/// Fails on a node where a trigger still uses a column that goes. What a cancelled change left behind is in no catalog.
pub(crate) fn no_trigger_uses(found: &TableInfo, column: &str) -> Assertion {
    let escaped = joined(column.chars(), "", |one| if is_of_word(one) { one.into() } else { format!("\\{one}") });
    let query = format!(
        "SELECT pg_catalog.format('trigger %I calls %s, which uses the column', one.tgname, one.tgfoid::pg_catalog.regprocedure) AS problem, \
         CASE WHEN one.tgname LIKE '~lockstep%' THEN pg_catalog.format('a cancelled or running change made it: roll that change back, or: \
         DROP TRIGGER %I ON %s', one.tgname, one.tgrelid::pg_catalog.regclass) ELSE 'replace the function by one that does without it' END AS remedy \
         FROM pg_catalog.pg_trigger AS one JOIN pg_catalog.pg_proc AS called ON called.oid = one.tgfoid \
         WHERE one.tgrelid = {}::pg_catalog.regclass AND NOT one.tgisinternal AND one.tgenabled <> 'D' \
         AND called.prosrc ~* {}",
        literal(&found.sql()),
        literal(&format!("\\m(new|old)\\s*\\.\\s*\"?{escaped}\\M"))
    );
    catalog_assertion(format!("no trigger uses {}", found.display_name(column)), query)
}

/// The same while the triggers that keep two columns equal still exist.
pub(crate) fn no_other_trigger_uses(found: &TableInfo, column: &str) -> Assertion {
    let mut assertion = no_trigger_uses(found, column);
    assertion.violations_query += " AND one.tgname !~ '^[!~]lockstep_'";
    assertion
}

/// Fails on a node where the new default is not what `using` makes of the old one, as the old type has rounded it.
pub(crate) fn default_converts(
    found: &TableInfo,
    [there, new]: [&Column; 2],
    using: &str,
) -> Result<Option<Assertion>, Refused> {
    let Some(default) = new.default.as_ref().filter(|sql| can_be_on_both(Some(sql))) else { return Ok(None) };
    let is_other = |other: &&Column| other.name != there.name && references::mentions(using, &other.name);
    if let Some(other) = found.table.columns.iter().find(is_other) {
        return Err(refusal!(DefaultOfSeveralColumns {
            column: found.display_name(&new.name),
            other: other.name
        }));
    }
    let (old, to, column) = (there.default.as_deref().unwrap_or("NULL"), &new.data_type, quote(&there.name));
    let remedy = format!(
        "'add `, ALTER COLUMN %s SET DEFAULT %L` or `DROP DEFAULT` to the statement', {}, made",
        literal(&column)
    );
    let query = format!(
        "SELECT pg_catalog.format('the old default becomes %L, and the new one is %L', made, given) AS problem, \
         pg_catalog.format({remedy}) AS remedy FROM (SELECT ({using})::{to} AS made, ({default})::{to} AS given \
         FROM (SELECT ({old})::{} AS {column}) AS {}) AS defaults WHERE pg_catalog.to_jsonb(made) IS DISTINCT FROM pg_catalog.to_jsonb(given)",
        there.data_type,
        quote(&found.name.name)
    );
    Ok(Some(catalog_assertion(format!("the default of {} is converted", found.display_name(&there.name)), query)))
}

/// Refuses another column where a trigger writes whole rows into another table: it would not fit there.
pub(crate) fn refuse_whole_rows(rule: &RuleContext<'_>, found: &TableInfo) -> Result<(), Refused> {
    let writes_rows = |text: &str| ["new.*", "old.*"].iter().any(|row| body::code(text).contains(row));
    let writer = trigger_functions(rule, found).find(|(_, text)| writes_rows(text));
    writer.map_or(Ok(()), |(name, _)| Err(refusal!(TriggerWritesWholeRows { table: found, name })))
}

/// Triggers and views that have a column's name in quotes, and so may leave it out of a whole row, or compare all others.
pub(crate) fn taking_from_rows(rule: &RuleContext<'_>, found: &TableInfo, column: &str) -> Vec<Hazard> {
    let views =
        rule.catalog.users(&[ObjectKind::Relation], &ObjectRef::whole(ObjectKind::Relation, &found.name.key()));
    let views = views.iter().filter_map(|view| Some((&view.name, rule.catalog.object("view", &view.name)?)));
    let users = trigger_functions(rule, found).chain(views).filter(|(_, text)| text.contains(&literal(column)));
    users.map(|(user, _)| hazard!(RowShowsBothColumns { user, column: found.display_name(column) })).collect()
}

/// Functions that may use a name that goes. The server does not look into their bodies: they would fail when they are called.
#[derive(Default)]
pub(crate) struct Outdated {
    functions: Vec<String>,
    /// For those that may still use it after the change.
    warnings: Vec<Hazard>,
}

impl Outdated {
    /// Adds a function that `may_use` the name. Returns false if the file neither replaces nor drops it.
    fn add(
        &mut self,
        rule: &RuleContext<'_>,
        function: &str,
        may_use: impl Fn(&str) -> bool,
        warning: Hazard,
    ) -> bool {
        let head = function.split_inclusive('(').next().unwrap_or(function);
        let name = Name::from_key(head.trim_end_matches('('));
        let later = |verb: &str| {
            let is_meant = |mut words: Reader<'_>| {
                let is_of_function = words.word(verb) && words.one_of(&["FUNCTION", "PROCEDURE"]).is_some();
                is_of_function && full_name(&mut words.after("IF EXISTS").unwrap_or(words)) == name
            };
            rule.later.iter().find(|statement| is_meant(Reader::new(&lex(&statement.sql))))
        };
        let replacement = later("CREATE OR REPLACE");
        let is_overloaded = rule.catalog.objects("function").filter(|(key, _)| key.starts_with(head)).count() > 1;
        if is_overloaded || replacement.is_none_or(|new| new.says(&Directive::Opaque) || may_use(&new.sql)) {
            self.warnings.push(warning);
        }
        self.functions.push(function.to_owned());
        replacement.is_some() || later("DROP").is_some()
    }

    /// Adds the warnings to the plan, and the first one to the approval that takes the name away.
    pub(crate) fn note_in(self, mut drafts: Drafts) -> Drafts {
        let mut steps = drafts.steps.iter_mut().map(|draft| &mut draft.step);
        let hiding = steps.rfind(|step| step.needs_approval && !step.is_housekeeping);
        if let Some((step, first)) = hiding.zip(self.warnings.first()) {
            step.approval_reason = first.to_string().chars().take(200).collect();
        }
        Drafts { outdates: self.functions, ..drafts }.with_hazards(self.warnings)
    }
}

/// Refuses another name for a column, or none (`to`), when a trigger's function uses it, or another function that the file leaves as it is.
pub(crate) fn functions_that_say(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    column: &str,
    to: Option<&str>,
) -> Result<Outdated, Refused> {
    let says = |text: &str, word: &str| name::words_in(&body::code(text)).contains(&&*word.to_lowercase());
    // Of a column that goes, others may have the name.
    let uses = |text: &str| match to {
        Some(_) => references::mentions(body::text(text), column),
        None => is_of_row(body::text(text), column) || (says(text, column) && says(text, &found.name.name)),
    };
    let helper = || row_helpers(rule, found).into_iter().find(|(_, text)| says(text, column));
    if let Some((name, _)) = trigger_functions(rule, found).find(|(_, text)| uses(text)).or_else(helper) {
        return Err(match to {
            Some(to) => refusal!(TriggerNeedsName {
                table: found,
                function: name,
                column,
                new_text: literal(to),
                old_text: literal(column)
            }),
            None => refusal!(TriggerNeedsColumn { table: found, name, column }),
        });
    }
    let may_use = |text: &str| says(text, column) && says(text, &found.name.name);
    // The word may also be an argument, or a column of another table. A function that has both names may work with either.
    let is_certain = |text: &str| {
        let head = text.split('$').next().unwrap_or(text);
        let is_source = |(key, table): &(&String, &Table)| {
            table.columns.iter().any(|known| known.name == column)
                && Name::from_key(key).is_some_and(|name| says(text, &name.name))
        };
        has_table(text, &found.name)
            && references::mentions(body::text(text), column)
            && !references::mentions(head, column)
            && !to.is_some_and(|to| says(text, to))
            && rule.catalog.schema.tables.iter().filter(is_source).count() == 1
    };
    let (mut outdated, shown) = (Outdated::default(), found.display_name(column));
    for (name, text) in rule.catalog.objects("function").filter(|(_, text)| may_use(text)) {
        if !outdated.add(rule, name, may_use, hazard!(FunctionMayUseColumn { name, column: shown }))
            && is_certain(text)
        {
            return Err(refusal!(FunctionNeedsName { function: name, name: shown }));
        }
    }
    Ok(outdated)
}

/// Refuses another name for a table when a function uses the old one only, and the file leaves it as it is.
pub(crate) fn functions_of_renamed(rule: &RuleContext<'_>, from: &Name, to: &Name) -> Result<Outdated, Refused> {
    let fails = |text: &str| has_table(text, from) && !has_table(text, to);
    let mut outdated = Outdated::default();
    for (name, _) in rule.catalog.objects("function").filter(|(_, text)| fails(text)) {
        if !outdated.add(rule, name, fails, hazard!(FunctionUsesOldName { function: name, table: from })) {
            return Err(refusal!(FunctionNeedsName { function: name, name: from }));
        }
    }
    Ok(outdated)
}

/// Words behind which a statement names a table.
pub(crate) const BEFORE_TABLE: [&str; 7] = ["from", "join", "into", "update", "table", "only", "truncate"];

/// The functions that use a table that is dropped, among others that are `going`. The server lets the name go, and they fail.
/// Refused if a trigger of a table that stays calls one.
pub(crate) fn functions_on(rule: &RuleContext<'_>, table: &Name, going: &[Name]) -> Result<Vec<Hazard>, Refused> {
    let stays = |relation: &String| going.iter().all(|name| name.key() != *relation);
    let checked = |(function, _): (&String, _)| {
        let triggers =
            rule.catalog.users(&[ObjectKind::Trigger], &ObjectRef::whole(ObjectKind::Function, function));
        match triggers.into_iter().filter_map(|trigger| trigger.relation).find(stays) {
            Some(caller) => Err(refusal!(TriggerNeedsTable { other: caller, function, name: table })),
            None => Ok(hazard!(FunctionLosesTable { function, name: table })),
        }
    };
    rule.catalog.objects("function").filter(|(_, text)| has_table(text, table)).map(checked).collect()
}

/// True when a statement of the function's body names the table.
fn has_table(function: &str, table: &Name) -> bool {
    let text = body::code(function);
    let words = name::words_in(&text);
    let before = |at: usize| at.checked_sub(1).map_or("", |at| words[at]);
    (0..words.len()).filter(|at| words[*at] == table.name.to_lowercase()).any(|at| {
        let at = if before(at) == table.schema.to_lowercase() { at - 1 } else { at };
        BEFORE_TABLE.contains(&before(at))
    })
}

/// Fails on a node where something else needs the column: the catalog does not tell of publications. `views` may use it.
pub(crate) fn column_is_free(found: &TableInfo, column: &str, views: &[String]) -> Assertion {
    let (table, name) = (literal(&found.sql()), literal(column));
    let mut query = format!(
        "SELECT pg_catalog.pg_describe_object(known.classid, known.objid, known.objsubid) AS problem, \
         'drop it before, and create it again after' AS remedy \
         FROM pg_catalog.pg_depend AS known JOIN pg_catalog.pg_attribute AS one ON one.attrelid = known.refobjid AND one.attnum = known.refobjsubid \
         WHERE known.refclassid = 'pg_catalog.pg_class'::pg_catalog.regclass AND known.refobjid = {table}::pg_catalog.regclass \
         AND one.attname = {name} AND known.classid NOT IN ('pg_catalog.pg_attrdef'::pg_catalog.regclass, \
         'pg_catalog.pg_constraint'::pg_catalog.regclass, 'pg_catalog.pg_class'::pg_catalog.regclass, \
         'pg_catalog.pg_statistic_ext'::pg_catalog.regclass) AND NOT {}",
        is_own_publication("known")
    );
    if !views.is_empty() {
        let views = joined(views, ", ", |view| format!("pg_catalog.to_regclass({})", literal(view)));
        query += &format!(
            " AND NOT EXISTS (SELECT FROM pg_catalog.pg_rewrite WHERE tableoid = known.classid AND oid = known.objid AND ev_class IN ({views}))"
        );
    }
    catalog_assertion(format!("only keys, indexes and statistics depend on {}", found.display_name(column)), query)
}

/// A condition for a row of `pg_depend`: the dependent is a column list or row filter that the agent may change, and so does.
pub(crate) fn is_own_publication(link: &str) -> String {
    format!(
        "EXISTS (SELECT FROM pg_catalog.pg_publication_rel AS entry JOIN pg_catalog.pg_publication AS whole ON whole.oid = prpubid \
         WHERE (entry.tableoid, entry.oid) = ({link}.classid, {link}.objid) AND pg_catalog.pg_has_role(pubowner, 'USAGE'))"
    )
}

/// Fails on a node where a publication needs the table's primary key: without it, UPDATE and DELETE would fail.
pub(crate) fn key_is_unpublished(found: &TableInfo) -> Assertion {
    let query = unless_published(&found.sql(), ["the primary key", ""], "one.relreplident = 'd'");
    catalog_assertion(format!("no publication needs the primary key of {found}"), query)
}

/// Fails on a node that publishes the table's updates or deletes, although nothing identifies its rows.
pub(crate) fn has_replica_identity(table: &str) -> Assertion {
    let lacks_it = "(one.relreplident = 'n' OR one.relreplident = 'd' AND NOT EXISTS \
         (SELECT FROM pg_catalog.pg_index WHERE indrelid = one.oid AND indisprimary))";
    let words = ["a replica identity", "cancel the change, and begin its first file with: "];
    catalog_assertion(
        format!("no publication needs a replica identity of {table}"),
        unless_published(table, words, lacks_it),
    )
}

/// The problems and remedies of a table and its partitions, each called `one`, that are published and meet a `condition`.
fn unless_published(table: &str, [needed, advice]: [&str; 2], condition: &str) -> String {
    let table = format!("{}::pg_catalog.regclass", literal(table));
    format!(
        "SELECT pg_catalog.format('publication %I needs {needed} of %s for UPDATE and DELETE', pubname, one.oid::pg_catalog.regclass) \
         AS problem, pg_catalog.format('{advice}ALTER TABLE %s REPLICA IDENTITY FULL', one.oid::pg_catalog.regclass) AS remedy \
         FROM pg_catalog.pg_publication JOIN pg_catalog.pg_publication_tables USING (pubname) \
         JOIN pg_catalog.pg_namespace AS place ON place.nspname = schemaname \
         JOIN pg_catalog.pg_class AS one ON one.relnamespace = place.oid AND one.relname = tablename \
         WHERE (pubupdate OR pubdelete) AND {condition} \
         AND (one.oid = {table} OR one.oid IN (SELECT relid FROM pg_catalog.pg_partition_tree({table})))"
    )
}

/// Subscribers match columns by name, also those that a table has for a while only. The catalog does not tell of publications.
pub(crate) fn subscribers(found: &TableInfo, columns: &[&str]) -> Hazard {
    hazard!(SubscribersNeedColumns {
        table: found,
        columns: name::joined(columns, " and ", |column| quote_if_needed(column))
    })
}

/// Fails on a node where a partition has an index, a constraint or a default of its own on a column that is replaced: it would go with the old column.
pub(crate) fn partitions_are_plain(found: &TableInfo, column: &str) -> Option<Assertion> {
    let (table, name) = (literal(&found.sql()), literal(column));
    let query = format!(
        "SELECT DISTINCT pg_catalog.pg_describe_object(known.classid, known.objid, 0) AS problem, \
         'drop it before, and create it again after' AS remedy \
         FROM pg_catalog.pg_partition_tree({table}::pg_catalog.regclass) AS part \
         JOIN pg_catalog.pg_attribute AS one ON one.attrelid = part.relid AND one.attname = {name} \
         JOIN pg_catalog.pg_depend AS known ON known.refclassid = 'pg_catalog.pg_class'::pg_catalog.regclass \
         AND known.refobjid = part.relid AND known.refobjsubid = one.attnum \
         LEFT JOIN pg_catalog.pg_constraint AS rule ON known.classid = rule.tableoid AND known.objid = rule.oid \
         LEFT JOIN pg_catalog.pg_attrdef AS own ON known.classid = own.tableoid AND known.objid = own.oid \
         LEFT JOIN pg_catalog.pg_class AS built ON known.classid = built.tableoid AND known.objid = built.oid \
         WHERE part.level > 0 AND coalesce(rule.coninhcount, 0) = 0 \
         AND (built.relispartition OR built.relname ~ '^lockstep_') IS NOT TRUE AND NOT EXISTS (SELECT FROM pg_catalog.pg_attrdef AS shared \
         WHERE shared.adrelid = part.parentrelid \
         AND pg_catalog.pg_get_expr(shared.adbin, shared.adrelid) = pg_catalog.pg_get_expr(own.adbin, own.adrelid))"
    );
    let name = format!("no partition has its own index, constraint or default on {}", found.display_name(column));
    found.table.is_partitioned().then(|| catalog_assertion(name, query))
}

/// Fails on a node where other tables or functions need what goes with the tables: their sequences, and the types of their rows.
pub(crate) fn tables_are_free(tables: &[Name], of: &Name) -> Assertion {
    let gone = joined(tables, ", ", |table| format!("pg_catalog.to_regclass({})", literal(&table.sql())));
    let (classes, types) =
        ("'pg_catalog.pg_class'::pg_catalog.regclass", "'pg_catalog.pg_type'::pg_catalog.regclass");
    let query = format!(
        "SELECT DISTINCT pg_catalog.pg_describe_object(known.classid, known.objid, known.objsubid) || ' needs ' || \
         pg_catalog.pg_describe_object(known.refclassid, known.refobjid, 0) AS problem, 'change it so that it does not' AS remedy \
         FROM (SELECT classid AS class, objid AS id FROM pg_catalog.pg_depend WHERE classid = {classes} AND refclassid = {classes} \
         AND refobjid IN ({gone}) AND deptype IN ('a', 'i') \
         UNION ALL SELECT {types}, one.oid FROM pg_catalog.pg_type AS one LEFT JOIN pg_catalog.pg_type AS element ON element.oid = one.typelem \
         WHERE one.typrelid IN ({gone}) OR element.typrelid IN ({gone})) AS going \
         JOIN pg_catalog.pg_depend AS known ON known.refclassid = going.class AND known.refobjid = going.id AND known.deptype = 'n' \
         LEFT JOIN pg_catalog.pg_attrdef AS given ON known.classid = 'pg_catalog.pg_attrdef'::pg_catalog.regclass AND given.oid = known.objid \
         WHERE coalesce(given.adrelid, CASE known.classid WHEN {classes} THEN known.objid END, 0) NOT IN ({gone})"
    );
    catalog_assertion(format!("no other object depends on the sequences or the row type of {of}"), query)
}

/// Requires that row security hides no row from the agent in the tables that the steps read or write.
pub(crate) fn guard(rule: &RuleContext<'_>, drafts: &mut Drafts) {
    let reads_rows = |draft: &Draft, table: &Name| {
        let from = format!("FROM {}", table.sql());
        let is_of_table = |assertion: &Assertion| assertion.violations_query.contains(&from);
        let acts = |action: &Action| match action {
            Action::Backfill(backfill) => backfill.table == table.sql(),
            Action::Assert { assertions } => assertions.iter().any(is_of_table),
            _ => false,
        };
        let mut actions = [Some(&draft.step.forward), draft.step.revert.as_ref()].into_iter().flatten();
        draft.step.preconditions.iter().any(is_of_table) || actions.any(acts)
    };
    let mut tables = BTreeSet::new();
    for draft in &drafts.steps {
        let targets = draft.step.targets.iter().filter_map(|table| Name::from_key(table));
        tables.extend(targets.filter(|table| draft.role == Some(Role::RowWrite) || reads_rows(draft, table)));
    }
    let in_use = tables.into_iter().map(|table| rule.assumed(table)).filter(|found| !found.is_new);
    for table in in_use.filter(|found| Options::of(&found.table).has_row_security) {
        let query = format!(
            "SELECT 'row policies apply to ' || current_user AS problem, pg_catalog.format('ALTER ROLE %I BYPASSRLS', current_user) AS remedy \
         WHERE pg_catalog.row_security_active({}::pg_catalog.regclass)",
            literal(&table.sql())
        );
        drafts.steps[0].require([catalog_assertion(format!("the agent sees every row of {table}"), query)]);
    }
}

/// A session remembers the types of a row's columns for the functions of triggers, and these fail when a type changes. Altering a function, even to
/// the cost that it has, makes every session load it again.
pub(crate) fn reload_functions(rule: &RuleContext<'_>, found: &TableInfo) -> Option<String> {
    trigger_functions(rule, found).next()?;
    let body = format!(
        "\nDECLARE\n  one record;\nBEGIN\n  FOR one IN\n    SELECT DISTINCT called.oid::pg_catalog.regprocedure AS name, called.procost AS cost\n    \
         FROM pg_catalog.pg_trigger AS known JOIN pg_catalog.pg_proc AS called ON called.oid = known.tgfoid\n    \
         WHERE known.tgrelid = {}::pg_catalog.regclass AND NOT known.tgisinternal AND pg_catalog.pg_has_role(called.proowner, 'USAGE')\n  \
         LOOP\n    EXECUTE pg_catalog.format('ALTER FUNCTION %s COST %s', one.name, one.cost);\n  END LOOP;\nEND ",
        literal(&found.sql())
    );
    Some(sync::do_block(&body))
}
