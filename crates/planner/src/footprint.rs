//! What a change writes and reads, so that the cluster knows which changes have nothing to do with each other.
//!
//! What is written is the difference between the schema before and after. What is read is whatever the statements mention, those of the
//! file and those that are run for them. A name that two tables have counts for both: too much is only slower, too little would be wrong.

use crate::catalog::Catalog;
use crate::catalog::postgres::outside_quotes;
use crate::draft::{Draft, Drafts, Role};
use crate::name::{self, bare, first_word, is_listed};
use crate::script::{Directive, Statement};
use crate::tokens::{Reader, opened, tokens};
use lockstep_core::footprint::{CLAIMS_MAX, Footprint, Object};
use lockstep_core::schema::{Constraint, ConstraintKind, Table};
use lockstep_core::step::{Action, Backfill, RowWrite};
use lockstep_core::{Engine, Schema};
use lockstep_sql::{Kind, postgres};
use std::collections::{BTreeMap, BTreeSet};

/// The footprint of the change that moves the catalog from `before` to `after`; `None` if it may touch anything.
/// `created` includes what one of its statements creates and a later one drops.
pub(crate) fn of(
    engine: Engine,
    drafted: &[(&Statement, Drafts)],
    before: &Catalog,
    after: &Catalog,
    created: BTreeSet<Object>,
) -> Option<Footprint> {
    let (definitions, left) = (&before.schema.definitions(), after.schema.definitions());
    let mut claims = Claims { engine, before, after, definitions, writes: created, reads: BTreeSet::new() };
    claims.write_differences(&left);
    for (statement, drafts) in drafted {
        if claims.writes.len() > CLAIMS_MAX {
            return None;
        }
        claims.add(statement, drafts)?;
    }
    claims.read_around_altered_columns();
    claims.widen_to_families();
    claims.add_dependents();
    claims.add_sequences();
    claims.read_types();
    let mut footprint = Footprint::of(claims.writes, claims.reads);
    for claim in &mut footprint.claims {
        claim.removes = definitions.contains_key(&claim.object) && !left.contains_key(&claim.object);
    }
    if let Some(observed) = &before.observed {
        footprint.note_seen(observed, &before.schema);
    }
    (footprint.claims.len() <= CLAIMS_MAX).then_some(footprint)
}

/// The tables and other objects that `now` has, and `before` has not.
pub(crate) fn created(before: &Catalog, now: &Catalog) -> Vec<Object> {
    let tables = now.schema.tables.keys().chain(now.created_tables());
    let tables = tables.filter(|name| !before.schema.tables.contains_key(*name));
    let is_new = |object: &Object| before.object(&object.kind, &object.name).is_none();
    let objects = others(&now.schema).map(|(object, _)| object).filter(is_new);
    tables.map(|name| Object::whole("table", name)).chain(objects).collect()
}

/// The footprint of what a person says it has to do with.
pub(crate) fn of_names(engine: Engine, names: &[String]) -> Footprint {
    Footprint::of(named(engine, names).collect(), BTreeSet::new())
}

/// PostgreSQL looks for a name without a schema in `public`.
fn named(engine: Engine, names: &[String]) -> impl Iterator<Item = Object> + '_ {
    names.iter().map(move |name| match engine == Engine::Postgres && !name.contains('.') {
        true => Object::whole("object", &format!("public.{name}")),
        false => Object::whole("object", name),
    })
}

struct Claims<'a> {
    engine: Engine,
    before: &'a Catalog,
    after: &'a Catalog,
    /// The definition of each object before the change.
    definitions: &'a BTreeMap<Object, String>,
    writes: BTreeSet<Object>,
    reads: BTreeSet<Object>,
}

impl Claims<'_> {
    fn write_differences(&mut self, after: &BTreeMap<Object, String>) {
        let before = self.definitions;
        for object in before.keys().chain(after.keys()).filter(|object| before.get(object) != after.get(object)) {
            let is_altered = before.contains_key(object) && after.contains_key(object);
            let written = match &object.table {
                // An altered table that stays: only its options have changed here, its parts are objects of their own.
                None if is_altered && object.kind == "table" => Object::part("options", &object.name, ""),
                _ => object.clone(),
            };
            self.writes.extend(self.shared_name(&written));
            self.writes.insert(written);
        }
    }

    /// In PostgreSQL and SQLite, indexes share one namespace with tables.
    fn shared_name(&self, object: &Object) -> Option<Object> {
        let has_shared_names = matches!(self.engine, Engine::Postgres | Engine::Sqlite);
        let is_index = ["index", "constraint"].contains(&object.kind.as_str()) && has_shared_names;
        let (namespace, _) = object.table.as_deref()?.rsplit_once('.').unwrap_or_default();
        let name = if namespace.is_empty() { object.name.clone() } else { format!("{namespace}.{}", object.name) };
        is_index.then(|| Object::whole("name", &name))
    }

    /// Adds what a statement needs; `None` if nobody can say what that is.
    fn add(&mut self, statement: &Statement, drafts: &Drafts) -> Option<()> {
        if let Some(touched) = statement.touches() {
            self.writes.extend(named(self.engine, touched));
            return Some(());
        }
        let is_opaque = |draft: &Draft| draft.role == Some(Role::Opaque);
        if statement.says(&Directive::Opaque) || drafts.steps.iter().any(is_opaque) {
            return None;
        }
        let mut words = Words::default();
        words.add_written(&statement.sql);
        self.add_directives(statement);
        let verb = first_word(&statement.sql);
        if verb == "alter" {
            self.add_altered(&words)?;
        }
        let writes_rows = is_listed("insert update delete replace truncate with copy", &verb);
        let mut makes_table = false;
        for text in drafts.steps.iter().flat_map(texts) {
            makes_table |= first_word(&text) == "create" && text.to_lowercase().contains("create table");
            words.add_names(self.engine, &text);
        }
        for draft in &drafts.steps {
            if let Action::Backfill(backfill) = &draft.step.forward {
                words.words.extend(backfill.key.iter().map(|key| key.to_lowercase()));
            }
        }
        self.name_triggered_tables(&mut words);
        let tables = self.mentioned_tables(&mut words);
        // A trigger or function needs a table even if it names none of its columns.
        self.reads.extend(tables.keys().map(|name| Object::side_effect(name)));
        self.add_helpers(&words, tables.keys());
        // That includes the triggers by which other changes keep their copies in sync.
        let switches_all_triggers = words.has("trigger") && (words.has("user") || words.has("all"));
        // A copy holds the columns that the table had when it was planned.
        let alters_any_column = drafts.steps.iter().any(|draft| draft.role == Some(Role::AnyColumn));
        let needs_whole = alters_any_column || (verb == "alter" && (makes_table || switches_all_triggers));
        let subject = subject(statement, &tables);
        if let Some(table) = subject.as_ref().filter(|_| writes_rows) {
            self.add_consequences(table, verb == "update" || verb == "insert");
        }
        let assigned = assigned(self.engine, statement);
        for (name, columns) in &tables {
            let is_subject = subject.as_ref() == Some(name);
            if needs_whole && is_subject {
                self.writes.insert(Object::whole("table", name));
            }
            if words.has_star || makes_table && verb == "create" && words.has("like") {
                self.reads.insert(Object::whole("table", name));
            }
            let columns = columns.iter().filter(|column| words.has(column));
            self.reads.extend(columns.clone().map(|column| Object::part("column", name, column)));
            if writes_rows {
                self.claim(Object::part("rows", name, ""), is_subject && verb != "update");
                for column in columns {
                    let is_assigned = assigned.as_ref().is_none_or(|all| all.contains(&column.to_lowercase()));
                    self.claim(Object::part("data", name, column), is_subject && is_assigned);
                }
            }
        }
        if words.has("references") {
            let keys = tables.keys().flat_map(|name| self.keys(name)).collect::<Vec<_>>();
            self.reads.extend(keys);
        }
        if self.engine == Engine::Sqlite && (words.has("rename") || words.has("drop")) {
            // SQLite reads all views and triggers when a column or table gets another name, or goes.
            let is_read = |one: &&Object| one.kind == "view" || (one.kind == "trigger" && one.table.is_some());
            self.reads.extend(self.definitions.keys().filter(is_read).cloned());
        }
        // Changes that leave no trace in the schema, such as a new owner, still conflict: the last one wins.
        let leaves_trace = |name: &String| self.writes.iter().any(|object| object.table.as_ref() == Some(name));
        if let Some(name) = subject.filter(|name| verb == "alter" && !leaves_trace(name)) {
            self.writes.insert(Object::part("options", &name, ""));
        }
        Some(())
    }

    fn claim(&mut self, object: Object, is_written: bool) {
        let claims = if is_written { &mut self.writes } else { &mut self.reads };
        claims.insert(object);
    }

    /// A trigger function uses the columns of tables that it does not name.
    fn name_triggered_tables(&self, words: &mut Words) {
        for function in self.writes.iter().filter(|object| object.kind == "function") {
            let calls = |trigger: &String| Words::of([trigger]).mentions(&function.name);
            if words.mentions(&function.name) {
                let tables = self.before.schema.tables.iter();
                let triggered = tables.filter(|(_, table)| table.triggers.values().any(calls));
                triggered.for_each(|(name, _)| words.add(name));
            }
        }
    }

    /// What the expressions and statements in a statement's directives depend on.
    fn add_directives(&mut self, statement: &Statement) {
        for directive in &statement.directives {
            let mut words = Words::default();
            match directive {
                Directive::Backfill { expression, .. } => words.add_written(expression),
                Directive::As { using, back, .. } => words.add_written(&format!("{using} {back}")),
                Directive::Revert { statement } => words.add_written(statement),
                _ => continue,
            }
            words.add(&statement.sql);
            for (table, columns) in self.mentioned_tables(&mut words) {
                for column in columns.iter().filter(|column| words.has_star || words.has(column)) {
                    self.reads.extend(["column", "data"].map(|kind| Object::part(kind, &table, column)));
                }
                self.reads.insert(Object::part("rows", &table, ""));
            }
        }
    }

    /// What triggers and foreign keys may write when rows of a table are written, and so on from there.
    fn add_consequences(&mut self, table: &str, keeps_rows: bool) {
        let (tables, mut reached) = (&self.before.schema.tables, BTreeSet::from([table.to_owned()]));
        let mut open = vec![table.to_owned()];
        while let Some(name) = open.pop() {
            let triggers = tables.get(&name).into_iter().flat_map(application_triggers);
            let mut words = Words::of(triggers.map(|(_, definition)| definition));
            let cascades = |key: &Constraint| cascades_from(&key.definition, &name, keeps_rows && name == table);
            let children = tables.iter().filter(|(_, known)| known.constraints.values().any(cascades));
            children.for_each(|(child, _)| words.add(child));
            for (other, columns) in self.mentioned_tables(&mut words) {
                let columns = columns.iter().filter(|column| other != table || words.has(column));
                self.writes.extend(columns.map(|column| Object::part("data", &other, column)));
                if reached.insert(other.clone()) {
                    self.writes.insert(Object::part("rows", &other, ""));
                    open.push(other);
                }
            }
        }
    }

    /// What an `ALTER` does to types, functions and the like, of which the catalog does not follow every change. `None` if it moves
    /// objects that it does not name.
    fn add_altered(&mut self, statement: &Words) -> Option<()> {
        let words: Vec<&str> = statement.text.split(is_between).filter(|word| !word.is_empty()).collect();
        let new_name = match words[..] {
            [_, "schema" | "extension", ..] | [.., "set", "schema", _] => return None,
            [_, "table" | "index", ..] => return Some(()),
            [.., "rename", "to", name] => Some(name),
            _ => None,
        };
        for object in statement.objects_of(&self.before.schema).filter(|object| object.kind != "schema") {
            let renamed = new_name.map(|name| format!("{}{name}", prefix(&object.name)));
            self.reads.extend(renamed.as_deref().map(Object::side_effect));
            self.writes.insert(object);
        }
        Some(())
    }

    /// An old column needs its type and the functions of its default until it is dropped.
    fn read_types(&mut self) {
        let columns = self.writes.iter().filter(|object| object.kind == "column");
        let words = Words::of(columns.filter_map(|column| self.definitions.get(column)));
        self.reads.extend(words.objects_of(&self.before.schema));
    }

    /// PostgreSQL creates, alters and drops the sequence of a serial or identity column together with the column.
    fn add_sequences(&mut self) {
        let sequences: Vec<&String> = self.before.objects("sequence").map(|(name, _)| name).collect();
        for column in self.writes.iter().filter(|object| object.kind == "column") {
            let Some(definition) = self.definitions.get(column) else { continue };
            let words = Words::of([definition]);
            let usual = format!("{}_{}_seq", bare(column.owner()), column.name);
            // An identity does not name its sequence, which keeps its name when the table or column is renamed.
            let may_be_any = words.has("identity") && !sequences.iter().any(|sequence| bare(sequence) == usual);
            let is_its = |sequence: &&&String| may_be_any || bare(sequence) == usual || words.mentions(sequence);
            self.reads.extend(sequences.iter().filter(is_its).map(|sequence| Object::side_effect(sequence)));
        }
    }

    /// The tables that the words mention, directly or through functions and views, with their columns.
    fn mentioned_tables(&mut self, words: &mut Words) -> BTreeMap<String, BTreeSet<String>> {
        let (before, after) = (&self.before.schema, &self.after.schema);
        let mut known = BTreeSet::new();
        loop {
            let is_new = |object: &Object| words.mentions(&object.name) && !known.contains(object);
            let named: Vec<_> = others(before).chain(others(after)).filter(|(object, _)| is_new(object)).collect();
            if named.is_empty() {
                break;
            }
            for (object, definition) in named {
                known.insert(object);
                words.add_written(definition);
            }
        }
        self.reads.extend(known);
        // A full-text index of SQLite names its content table in its definition.
        let indexes = before
            .tables
            .iter()
            .chain(&after.tables)
            .filter_map(|(name, table)| Some((name, table.options.get("virtual")?)));
        let definitions = Vec::from_iter(indexes.filter(|(name, _)| words.mentions(name)));
        definitions.into_iter().for_each(|(_, definition)| words.add(definition));
        let mut mentioned: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for (name, table) in
            before.tables.iter().chain(&after.tables).filter(|(name, _)| words.mentions_table(name))
        {
            let columns = table.columns.iter().map(|column| column.name.clone());
            mentioned.entry(name.clone()).or_default().extend(columns);
        }
        for object in &self.before.coming {
            if object.table.is_none() && words.mentions(&object.name) {
                self.reads.insert(object.clone());
            } else if let Some(columns) = object.table.as_ref().and_then(|table| mentioned.get_mut(table)) {
                columns.extend((object.kind == "column").then(|| object.name.clone()));
            }
        }
        mentioned
    }

    /// What the plan for an altered or dropped column relies on.
    fn read_around_altered_columns(&mut self) {
        let schema = &self.before.schema;
        for (name, table) in &schema.tables {
            let mut altered: Vec<&String> = table.columns.iter().map(|column| &column.name).collect();
            altered.retain(|column| self.writes.contains(&Object::part("column", name, column)));
            if altered.is_empty() {
                continue;
            }
            // The planner has checked whether the table's triggers and their functions use the column.
            for (trigger, definition) in application_triggers(table) {
                self.reads.extend(Words::of([definition]).objects_of(schema));
                self.reads.insert(Object::part("trigger", name, trigger));
            }
            // An index or constraint on the column may be rebuilt, which needs its other columns.
            let indexes = table.indexes.values().map(|index| Words::of([&index.definition]));
            let constraints = table.constraints.values().map(|constraint| Words::of([&constraint.definition]));
            let is_rebuilt = |words: &Words| altered.iter().any(|column| words.has(column));
            for words in indexes.chain(constraints).filter(is_rebuilt) {
                let tables = schema.tables.iter().filter(|(other, _)| *other == name || words.mentions(other));
                for (other, known) in tables {
                    let columns = known.columns.iter().filter(|column| words.has(&column.name));
                    self.reads.extend(columns.map(|column| Object::part("column", other, &column.name)));
                }
            }
        }
    }

    /// What makes columns of a table unique: a foreign key needs one of these.
    fn keys(&self, name: &str) -> Vec<Object> {
        let Some(table) = self.before.schema.tables.get(name) else { return Vec::new() };
        let is_key = |kind| matches!(kind, ConstraintKind::PrimaryKey | ConstraintKind::Unique);
        let constraints = table.constraints.iter().filter(|(_, known)| is_key(known.kind));
        let indexes = table.indexes.iter().filter(|(_, index)| index.unique);
        let constraints = constraints.map(|(own, _)| Object::part("constraint", name, own));
        // A foreign key without a list of columns means those of the primary key.
        let primary = table.constraints.values().filter(|known| known.kind == ConstraintKind::PrimaryKey);
        let columns = primary.flat_map(|key| &key.columns).map(|column| Object::part("column", name, column));
        constraints.chain(indexes.map(|(own, _)| Object::part("index", name, own))).chain(columns).collect()
    }

    /// Copies of tables and the like, which exist for some steps only. They are made beside the tables that they serve.
    fn add_helpers<'t>(&mut self, words: &Words, tables: impl Iterator<Item = &'t String>) {
        let prefixes: BTreeSet<&str> = match self.engine {
            Engine::Postgres => tables.map(|table| prefix(table)).collect(),
            _ => [""].into(),
        };
        // These names have no namespace: a dot is part of the name.
        for helper in words.words.iter().filter(|word| name::is_helper(&word.replace('.', "_"))) {
            self.reads.extend(prefixes.iter().map(|prefix| Object::side_effect(&format!("{prefix}{helper}"))));
        }
    }

    /// Objects whose definition names something that the change alters: the engine rewrites a view or a foreign key by itself.
    fn add_dependents(&mut self) {
        let mut altered: Vec<&Object> =
            self.writes.iter().filter(|object| self.definitions.contains_key(object)).collect();
        altered.retain(|object| object.table.is_none() || object.kind == "column");
        for (object, definition) in self.definitions.iter().filter(|_| !altered.is_empty()) {
            let words = Words::of([definition]);
            if altered.iter().any(|altered| words.mentions(altered.owner()) && words.mentions(&altered.name)) {
                self.reads.insert(Object::side_effect(object.owner()));
            }
        }
    }

    /// Tables that inherit share their columns, and partitions their indexes.
    fn widen_to_families(&mut self) {
        let tables = self.before.schema.tables.iter().chain(&self.after.schema.tables);
        let pairs = tables.flat_map(|(name, table)| table.parents().map(|parent| (parent, name.as_str())));
        let pairs: Vec<(&str, &str)> = pairs.collect();
        let mut family: BTreeSet<&str> = self.writes.iter().filter_map(|object| object.table.as_deref()).collect();
        family.retain(|name| pairs.iter().any(|(parent, child)| parent == name || child == name));
        while let Some((parent, child)) =
            pairs.iter().find(|(one, other)| family.contains(one) != family.contains(other))
        {
            family.extend([parent, child]);
        }
        let family: Vec<Object> = family.into_iter().map(|name| Object::whole("table", name)).collect();
        self.writes.extend(family);
    }
}

/// True for the definition of a foreign key that passes writes to `parent` on. `keeps_rows`: none of them is a delete.
fn cascades_from(definition: &str, parent: &str, keeps_rows: bool) -> bool {
    let words = Words::of([definition]);
    let spaced = name::words_in(&words.text).join(" ");
    let acts_on = |event| ["cascade", "set"].iter().any(|action| spaced.contains(&format!("on {event} {action}")));
    words.mentions(parent) && (acts_on("update") || !keeps_rows && acts_on("delete"))
}

/// A table's triggers and their definitions, without those of Lockstep.
fn application_triggers(table: &Table) -> impl Iterator<Item = (&String, &String)> {
    table.triggers.iter().filter(|(trigger, _)| !name::is_helper(trigger))
}

/// Views, functions and whatever else is no table, with their definitions.
fn others(schema: &Schema) -> impl Iterator<Item = (Object, &String)> {
    let objects = schema.objects.iter().flat_map(|(kind, objects)| objects.iter().map(move |one| (kind, one)));
    let objects = objects.filter(|(_, (name, _))| !name::is_helper(name));
    objects.map(|(kind, (name, definition))| (Object::whole(kind, name), definition))
}

/// All words of some statements.
#[derive(Default)]
struct Words {
    words: BTreeSet<String>,
    text: String,
    /// Each word with the word before it, where only a dot stands between them, and otherwise with an empty one.
    qualified: BTreeSet<(String, String)>,
    /// True when all columns of a table are meant.
    has_star: bool,
}

impl Words {
    fn of(texts: impl IntoIterator<Item: AsRef<str>>) -> Self {
        let mut words = Self::default();
        texts.into_iter().for_each(|text| words.add(text.as_ref()));
        words
    }

    fn add(&mut self, sql: &str) {
        let (mut previous, mut gap) = ("", String::new());
        for piece in sql.split_inclusive(is_between) {
            let word = piece.trim_end_matches(is_between);
            if !word.is_empty() {
                self.add_word(if gap == "." { previous } else { "" }, word);
                (previous, gap) = (word, String::new());
            }
            gap.push_str(piece[word.len()..].trim_matches('"'));
        }
        self.text.push_str(&sql.to_lowercase());
    }

    fn add_word(&mut self, qualifier: &str, word: &str) {
        // PostgreSQL cuts a long name, and the catalog has what is left.
        let qualifier = postgres::truncate(qualifier).to_lowercase();
        for word in [word, postgres::truncate(word)].map(str::to_lowercase) {
            self.qualified.insert((word.clone(), qualifier.clone()));
            self.words.insert(word);
        }
    }

    /// Adds the names of a statement that Lockstep has written: it quotes them all.
    fn add_names(&mut self, engine: Engine, sql: &str) {
        let tokens = opened(engine, sql);
        for (at, name) in tokens.iter().enumerate().filter(|(_, token)| token.kind == Kind::Name) {
            let qualifier = match &tokens[..at] {
                [.., qualifier, dot] if dot.is_symbol(".") && qualifier.is_name() => &qualifier.value,
                _ => "",
            };
            self.add_word(qualifier, &name.value);
        }
    }

    /// Adds what a person has written.
    fn add_written(&mut self, sql: &str) {
        self.add(sql);
        // An INSERT without a list of columns.
        let lower = sql.to_lowercase().replace('(', " ( ");
        let parts: Vec<&str> = lower.split_whitespace().collect();
        self.has_star |= parts.windows(3).any(|parts| matches!(parts, ["into", _, "values" | "select"]));
        self.has_star |= sql.match_indices('*').any(|(at, _)| {
            let before = sql[..at].trim_end().to_lowercase();
            before.ends_with(['.', ','])
                || ["select", "distinct", "all", "returning"].iter().any(|word| before.ends_with(word))
        });
    }

    fn has(&self, name: &str) -> bool {
        let name = name.to_lowercase();
        if name.contains(is_between) { self.text.contains(&name) } else { self.words.contains(&name) }
    }

    /// As [`Self::has`], for a name as the catalog has it.
    fn mentions(&self, name: &str) -> bool {
        self.has(bare(name))
    }

    /// As [`Self::mentions`], unless the name always stands behind another schema than the table's.
    fn mentions_table(&self, table: &str) -> bool {
        let (schema, name) = (prefix(table).trim_matches(['.', '"']).to_lowercase(), bare(table).to_lowercase());
        let is_one_word = !table[prefix(table).len()..].trim_matches('"').contains(is_between);
        if schema.is_empty() || schema.contains(is_between) || !is_one_word {
            return self.has(&name);
        }
        [schema, String::new()].into_iter().any(|qualifier| self.qualified.contains(&(name.clone(), qualifier)))
    }

    /// The views, functions and the like that are mentioned.
    fn objects_of(&self, schema: &Schema) -> impl Iterator<Item = Object> {
        others(schema).map(|(object, _)| object).filter(|object| self.mentions(&object.name))
    }
}

/// The table that a statement is about, among those that it mentions. Without a typed form, that is the first one that it names.
fn subject(statement: &Statement, tables: &BTreeMap<String, BTreeSet<String>>) -> Option<String> {
    let typed = statement.parsed().and_then(postgres::Statement::table).map(postgres::QualifiedName::printed);
    let table_named = |word: &str| tables.keys().find(|name| bare(name).to_lowercase() == word);
    let first = || statement.sql.to_lowercase().split(is_between).find_map(table_named).cloned();
    typed.filter(|table| tables.contains_key(table)).or_else(first)
}

/// The columns to which an UPDATE gives values; `None` for another statement.
fn assigned(engine: Engine, statement: &Statement) -> Option<BTreeSet<String>> {
    if let Some(postgres::Statement::Update(update)) = statement.parsed() {
        let columns = update.assignments.iter().flat_map(|assignment| &assignment.columns);
        return Some(columns.map(|column| column.to_lowercase()).collect());
    }

    let tokens = tokens(engine, &statement.sql);
    let mut reader = Reader::new(&tokens).after("update")?;
    reader.skip_past("set").then_some(())?;
    let items = reader.take_until(&["where", "returning"]).items().into_iter();
    let targets = items.flat_map(|item| item.rest.iter().take_while(|token| !token.is_symbol("=")));
    Some(targets.map(|token| token.value.to_lowercase()).collect())
}

fn is_between(character: char) -> bool {
    !(character.is_alphanumeric() || character == '_' || character == '$')
}

/// The namespace of a name with its dot, if it has one.
fn prefix(name: &str) -> &str {
    outside_quotes(name, ".").map_or("", |dot| &name[..=dot])
}

/// What a step runs, forward and back, as far as it says which columns and tables it needs.
fn texts(draft: &Draft) -> Vec<String> {
    let mut texts = Vec::new();
    for action in [&draft.step.forward].into_iter().chain(&draft.step.revert) {
        match action {
            Action::Nothing | Action::Assert { .. } => {}
            Action::Statements { statements, .. } => texts.extend_from_slice(statements),
            Action::Backfill(Backfill { table, write, only_where, .. }) => texts.push(match write {
                RowWrite::Set(set) | RowWrite::Copy(set) | RowWrite::Insert { select: set, .. } => {
                    format!("{table} {set} {}", only_where.as_deref().unwrap_or_default())
                }
                _ => table.clone(),
            }),
        }
    }
    // Functions in Lockstep's own schema cannot conflict with the application's names.
    texts.retain(|text| !text.starts_with("CREATE OR REPLACE FUNCTION lockstep."));
    texts
}
