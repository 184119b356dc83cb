//! What a change writes and reads, so that the cluster knows which changes have nothing to do with each other.
//!
//! What is written is the difference between the schema before and after, and the rows in each statement's [`Outline`]. What is read is
//! whatever the statements mention, those of the file and those that are run for them. A name that two tables have counts for both: too much is only slower, too little would be wrong.

mod words;

use crate::catalog::Catalog;
use crate::draft::{Draft, Drafts, Role};
use crate::name::{self, bare};
use crate::rules::outline::{Alteration, KeyOutline, Outline, TableWrite, is_table};
use crate::script::{Directive, ScriptStatement};
use lockstep_core::footprint::{CLAIMS_MAX, Footprint, Object};
use lockstep_core::schema::{ConstraintKind, Table};
use lockstep_core::step::{Action, Backfill, RowWrite};
use lockstep_core::text::cut;
use lockstep_core::{Engine, Schema, Source};
use lockstep_sql::Write;
use lockstep_sql::token::plain_words;
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use words::{NameIndex, Words, prefix};

/// The names of the columns of some tables.
type Tables = BTreeMap<String, BTreeSet<String>>;

/// The footprint of the change that moves the catalog from `before` to `after`, and also depends on `reads`; `None` if it may touch
/// anything.
pub(crate) fn of(
    engine: Engine,
    drafted: &[(&ScriptStatement, Drafts)],
    before: &Catalog,
    after: &Catalog,
    Created(created): Created,
    reads: BTreeSet<Object>,
) -> Option<Footprint> {
    let (old, new) = (differing(&before.schema, &after.schema), differing(&after.schema, &before.schema));
    let (definitions, left) = (old.definitions(), new.definitions());
    let tables = before.schema.tables.iter().chain(&new.tables);
    let mut claims = Claims {
        engine,
        before,
        after,
        tables: NameIndex::of(tables.map(|(name, table)| (name.as_str(), (name, table)))),
        objects_before: objects_by_name(&before.schema),
        objects_after: objects_by_name(&after.schema),
        foreign_keys: OnceCell::new(),
        rereads_views_and_triggers: false,
        writes: created,
        reads,
    };
    claims.write_differences(&definitions, &left);
    for (statement, drafts) in drafted {
        if claims.writes.len() > CLAIMS_MAX {
            return None;
        }
        claims.add(statement, drafts)?;
    }
    claims.read_views_and_triggers();
    claims.read_around_altered_columns();
    claims.widen_to_families();
    claims.add_dependents();
    claims.add_sequences();
    claims.read_types();
    let [writes, reads] =
        [claims.writes, claims.reads].map(|objects| objects.into_iter().map(shortened).collect());
    let mut footprint = Footprint::of(writes, reads);
    for claim in &mut footprint.claims {
        claim.removes = definitions.contains_key(&claim.object) && !left.contains_key(&claim.object);
    }
    if let Some(observed) = &before.observed {
        footprint.note_seen(observed, &before.schema);
    }
    (footprint.claims.len() <= CLAIMS_MAX).then_some(footprint)
}

/// A constraint of SQLite has its definition for a name, which can be longer than the cluster allows. A hash keeps it apart from others.
fn shortened(object: Object) -> Object {
    const BYTES_MAX: usize = 1_000;
    const SHOWN_CHARS: usize = 100;
    if object.table.is_none() || object.name.len() <= BYTES_MAX {
        return object;
    }
    let hash = Source::of("", object.name.as_bytes()).sha256;
    Object { name: format!("{} {hash}", cut(&object.name, SHOWN_CHARS)), ..object }
}

/// A schema without the tables that are the same in `other`.
fn differing(schema: &Schema, other: &Schema) -> Schema {
    let tables = schema.tables_unlike(other).map(|(name, table)| (name.clone(), table.clone())).collect();
    Schema { tables, objects: schema.objects.clone() }
}

/// The tables that recorded code names, also in strings. On a node where one of them differs, it might have executed other statements.
pub(crate) fn read_by_code(statements: &[ScriptStatement], before: &Catalog) -> BTreeSet<Object> {
    let code = BTreeSet::from_iter(statements.iter().filter_map(|statement| statement.code.as_deref()));
    let words = BTreeSet::from_iter(code.into_iter().flat_map(name::words_in).map(str::to_lowercase));
    let named = before.schema.tables.keys().filter(|table| words.contains(&bare(table).to_lowercase()));
    named.map(|table| Object::whole("table", table)).collect()
}

/// The tables and other objects that a change creates, also those that it drops or renames later.
#[derive(Default)]
pub(crate) struct Created(BTreeSet<Object>);

impl Created {
    /// Notes what `now` has after one more statement, and `before` has not.
    pub(crate) fn note(&mut self, before: &Catalog, now: &Catalog, drafts: &Drafts) {
        // A change with more claims has no footprint.
        if self.0.len() > CLAIMS_MAX {
            return;
        }
        let exists = |name: &&String| now.schema.tables.contains_key(*name) || now.is_created_here(name);
        let tables = drafts.touches.iter().filter(exists).filter(|name| !before.schema.tables.contains_key(*name));
        self.0.extend(tables.map(|name| Object::whole("table", name)));

        if drafts.steps.iter().any(|draft| draft.role != Some(Role::RowWrite)) {
            let objects = others(&now.schema).filter(|(kind, name, _)| before.object(kind, name).is_none());
            self.0.extend(objects.map(|(kind, name, _)| Object::whole(kind, name)));
        }
    }
}

/// The footprint of what a person says it has to do with.
pub(crate) fn of_names(engine: Engine, names: &[String]) -> Footprint {
    Footprint::of(named(engine, names).collect(), BTreeSet::new())
}

/// PostgreSQL looks for a name without a schema in `public`.
pub(crate) fn named(engine: Engine, names: &[String]) -> impl Iterator<Item = Object> + '_ {
    names.iter().map(move |name| match engine == Engine::Postgres && !name.contains('.') {
        true => Object::whole("object", &format!("public.{name}")),
        false => Object::whole("object", name),
    })
}

struct Claims<'a> {
    engine: Engine,
    before: &'a Catalog,
    after: &'a Catalog,
    /// Those before the change, and those after it.
    tables: NameIndex<'a, (&'a String, &'a Table)>,
    objects_before: NameIndex<'a, (Object, &'a String)>,
    objects_after: NameIndex<'a, (Object, &'a String)>,
    /// By the name of their parent in lower case, each with its own table.
    foreign_keys: OnceCell<BTreeMap<String, Vec<(&'a String, KeyOutline)>>>,
    rereads_views_and_triggers: bool,
    writes: BTreeSet<Object>,
    reads: BTreeSet<Object>,
}

impl<'a> Claims<'a> {
    /// An object's definition before the change.
    fn definition(&self, object: &Object) -> Option<String> {
        self.before.schema.definitions_of(object.owner()).remove(object)
    }

    fn write_differences(&mut self, before: &BTreeMap<Object, String>, after: &BTreeMap<Object, String>) {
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

    /// In PostgreSQL and SQLite, indexes share one namespace with tables. PostgreSQL's keys have an index of their name.
    fn shared_name(&self, object: &Object) -> Option<Object> {
        let is_index = matches!(
            (self.engine, &*object.kind),
            (Engine::Postgres, "index" | "constraint") | (Engine::Sqlite, "index")
        );
        let (namespace, _) = object.table.as_deref()?.rsplit_once('.').unwrap_or_default();
        let name = if namespace.is_empty() { object.name.clone() } else { format!("{namespace}.{}", object.name) };
        is_index.then(|| Object::whole("name", &name))
    }

    /// Adds what a statement needs; `None` if nobody can say what that is.
    fn add(&mut self, statement: &ScriptStatement, drafts: &Drafts) -> Option<()> {
        self.reads.extend(drafts.helpers.iter().map(|helper| Object::side_effect(helper)));
        if let Some(touched) = statement.touches().or(drafts.job_tables().filter(|tables| !tables.is_empty())) {
            self.writes.extend(named(self.engine, touched));
            return Some(());
        }
        let is_opaque = |draft: &Draft| draft.role == Some(Role::Opaque);
        if statement.says(&Directive::Opaque) || drafts.steps.iter().any(is_opaque) {
            return None;
        }
        let outline = Outline::of(self.engine, statement);
        let mut words = Words::default();
        words.add_written(self.engine, without_command(&statement.sql));
        words.has_star |= outline.copies_columns
            || outline.writes.iter().any(|written| written.write == Write::Insert { lists_columns: false });
        self.add_directives(statement);
        let mut altered = BTreeSet::new();
        for alteration in &outline.alterations {
            altered.extend(self.add_altered(alteration, &words)?);
        }

        let mut makes_table = false;
        for text in drafts.steps.iter().flat_map(texts) {
            makes_table |= creates_table(self.engine, &text);
            words.add_names(self.engine, &text);
        }
        for draft in &drafts.steps {
            if matches!(draft.role, Some(Role::ColumnsOfType | Role::TableCopy)) {
                self.writes.extend(draft.step.targets.iter().map(|table| Object::whole("table", table)));
            }
            if let Action::Backfill(backfill) = &draft.step.forward {
                words.words.extend(backfill.key.iter().map(|key| key.to_lowercase()));
            }
        }
        self.name_triggered_tables(&mut words);
        let tables = self.mentioned_tables(&mut words);
        self.add_helpers(&words, tables.keys());
        for (name, columns) in &tables {
            // A trigger or function needs a table even if it names none of its columns.
            self.reads.insert(Object::side_effect(name));
            self.reads.extend(words.has_all_of(name).then(|| Object::whole("table", name)));
            let columns = columns.iter().filter(|column| words.has(column));
            self.reads.extend(columns.map(|column| Object::part("column", name, column)));
            if outline.adds_foreign_key && may_be_parent(self.engine, &statement.sql, name) {
                self.reads.extend(self.keys(name, &words));
            }
        }
        if !outline.writes.is_empty() {
            self.add_rows(&outline, &tables, &words);
        }
        self.rereads_views_and_triggers |= outline.rereads_views_and_triggers;

        // That includes the triggers by which other changes keep their copies in sync.
        let switches_all_triggers = outline
            .alterations
            .iter()
            .any(|one| matches!(one, Alteration::Table { switches_all_triggers: true, .. }));
        let alters_any_column = drafts.steps.iter().any(|draft| draft.role == Some(Role::AnyColumn));
        for name in altered {
            // A copy holds the columns that the table had when it was planned.
            if makes_table || switches_all_triggers || alters_any_column {
                self.writes.insert(Object::whole("table", name));
            }
            // Changes that leave no trace in the schema, such as a new owner, still conflict: the last one wins.
            if !self.writes.iter().any(|object| object.table.as_ref() == Some(name)) {
                self.writes.insert(Object::part("options", name, ""));
            }
        }
        Some(())
    }

    /// The rows and values that a statement writes and reads in the tables that it mentions.
    fn add_rows(&mut self, outline: &Outline, tables: &Tables, words: &Words) {
        let (engine, after) = (self.engine, self.after);
        // A view passes its rows on to any table, and so does the table through which a file of SQLite rebuilds another.
        let is_indirect = |written: &TableWrite| {
            after.object("view", &written.table).is_some()
                || (engine == Engine::Sqlite && !tables.keys().any(|table| written.is_of(engine, table)))
        };
        for (name, columns) in tables {
            let reaching =
                outline.writes.iter().filter(|written| written.is_of(engine, name) || is_indirect(written));
            let writes: Vec<&Write> = reaching.map(|written| &written.write).collect();
            self.claim(
                Object::part("rows", name, ""),
                writes.iter().any(|write| !matches!(write, Write::Update { .. })),
            );
            for column in columns.iter().filter(|column| words.has(column)) {
                let reaches_column = |write: &&Write| match write {
                    Write::Update { columns } => columns.iter().any(|one| name::is_same(engine, one, column)),
                    _ => true,
                };
                self.claim(Object::part("data", name, column), writes.iter().any(reaches_column));
            }
            if !writes.is_empty() {
                self.add_consequences(name, &writes);
            }
        }
    }

    fn read_views_and_triggers(&mut self) {
        if self.rereads_views_and_triggers {
            let is_read = |one: &Object| one.kind == "view" || (one.kind == "trigger" && one.table.is_some());
            self.reads.extend(self.before.schema.definitions().into_keys().filter(is_read));
        }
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
    fn add_directives(&mut self, statement: &ScriptStatement) {
        for directive in &statement.directives {
            let mut words = Words::default();
            match directive {
                Directive::Backfill { expression, .. } => words.add_written(self.engine, expression),
                Directive::As { using, back, .. } => words.add_written(self.engine, &format!("{using} {back}")),
                Directive::Revert { statement } => words.add_written(self.engine, statement),
                _ => continue,
            }
            words.add(&statement.sql);
            for (table, columns) in self.mentioned_tables(&mut words) {
                for column in columns.iter().filter(|column| words.has_all_of(&table) || words.has(column)) {
                    self.reads.extend(["column", "data"].map(|kind| Object::part(kind, &table, column)));
                }
                self.reads.insert(Object::part("rows", &table, ""));
            }
        }
    }

    /// What triggers and foreign keys may write when rows of a table are written, and so on from there.
    fn add_consequences(&mut self, table: &str, writes: &[&Write]) {
        let keeps_rows = !writes.iter().any(|write| matches!(write, Write::Delete | Write::Truncate));
        let keeps_keys = self.keeps_keys(table, writes);
        let (tables, mut reached) = (&self.before.schema.tables, BTreeSet::from([table.to_owned()]));
        let mut open = vec![table.to_owned()];
        while let Some(name) = open.pop() {
            let triggers = tables.get(&name).into_iter().flat_map(application_triggers);
            let mut words = Words::of(triggers.map(|(_, definition)| definition));
            let deletes = !keeps_rows || name != table;
            let children = self.keys_to(&name).iter().filter(|(_, key)| {
                (key.follows_updates && !(keeps_keys && name == table)) || (deletes && key.follows_deletes)
            });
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

    /// True when the writes are inserts, or updates of columns that no foreign key can point at, in a table without triggers.
    fn keeps_keys(&self, table: &str, writes: &[&Write]) -> bool {
        let Some(known) = self.before.schema.tables.get(table) else { return false };
        let is_referred_to = |column: &String| {
            let is_it = |other: &String| name::is_same(self.engine, other, column);
            let mut primary = known.constraints.values().filter(|key| key.kind == ConstraintKind::PrimaryKey);
            primary.any(|key| key.columns.iter().any(is_it))
                || self.keys_to(table).iter().any(|(_, key)| key.parent_columns.iter().any(is_it))
        };
        let keeps = |write: &&Write| match write {
            Write::Insert { .. } => true,
            Write::Update { columns } => !columns.iter().any(is_referred_to),
            Write::Delete | Write::Truncate => false,
        };
        let computes =
            known.columns.iter().any(|column| column.generated.is_some() && is_referred_to(&column.name));
        application_triggers(known).next().is_none() && !computes && writes.iter().all(keeps)
    }

    /// The foreign keys that point at a table, each with its own table.
    fn keys_to(&self, parent: &str) -> &[(&'a String, KeyOutline)] {
        let by_parent = self.foreign_keys.get_or_init(|| {
            let mut by_parent: BTreeMap<_, Vec<_>> = BTreeMap::new();
            for (child, table) in &self.before.schema.tables {
                for key in table.constraints.values().filter_map(|key| KeyOutline::of(self.engine, key)) {
                    by_parent.entry(key.parent.to_lowercase()).or_default().push((child, key));
                }
            }
            by_parent
        });
        by_parent.get(&parent.to_lowercase()).map_or(&[], Vec::as_slice)
    }

    /// Adds what an `ALTER` does to types, functions and the like, of which the catalog does not follow every change. Returns the
    /// tables that it is about; `None` if it moves objects that it does not name.
    fn add_altered(&mut self, alteration: &Alteration, statement: &Words) -> Option<Vec<&'a String>> {
        let mut tables: Vec<&String> =
            self.tables.mentioned(statement).into_iter().map(|(name, _)| *name).collect();
        match alteration {
            Alteration::Namespace => return None,
            Alteration::Table { name, .. } => tables.retain(|table| is_table(self.engine, name, table)),
            Alteration::Object { new_name } => {
                for object in
                    self.mentioned_objects(statement).into_iter().filter(|object| object.kind != "schema")
                {
                    let renamed = new_name.as_ref().map(|name| format!("{}{name}", prefix(&object.name)));
                    self.reads.extend(renamed.as_deref().map(Object::side_effect));
                    self.writes.insert(object);
                }
                tables.retain(|table| statement.mentions_table(table));
            }
        }
        Some(tables)
    }

    /// The views, functions and the like that the words mention, of those before the change.
    fn mentioned_objects(&self, words: &Words) -> Vec<Object> {
        self.objects_before.mentioned(words).into_iter().map(|(object, _)| object.clone()).collect()
    }

    /// An old column needs its type and the functions of its default until it is dropped.
    fn read_types(&mut self) {
        let columns = self.writes.iter().filter(|object| object.kind == "column");
        let words = Words::of(columns.filter_map(|column| self.definition(column)));
        self.reads.extend(self.mentioned_objects(&words));
    }

    /// PostgreSQL creates, alters and drops the sequence of a serial or identity column together with the column.
    fn add_sequences(&mut self) {
        let sequences: Vec<&String> = self.before.objects("sequence").map(|(name, _)| name).collect();
        for column in self.writes.iter().filter(|object| object.kind == "column") {
            let Some(definition) = &self.definition(column) else { continue };
            let words = Words::of([definition]);
            let usual = format!("{}_{}_seq", bare(column.owner()), column.name);
            // An identity does not name its sequence, which keeps its name when the table or column is renamed.
            let may_be_any = words.has("identity") && !sequences.iter().any(|sequence| bare(sequence) == usual);
            let is_its = |sequence: &&&String| may_be_any || bare(sequence) == usual || words.mentions(sequence);
            self.reads.extend(sequences.iter().filter(is_its).map(|sequence| Object::side_effect(sequence)));
        }
    }

    /// The tables that the words mention, directly or through functions and views, with their columns.
    fn mentioned_tables(&mut self, words: &mut Words) -> Tables {
        let mut known = BTreeSet::new();
        loop {
            let mut named = [self.objects_before.mentioned(words), self.objects_after.mentioned(words)].concat();
            named.retain(|(object, _)| !known.contains(object));
            if named.is_empty() {
                break;
            }
            for (object, definition) in named {
                known.insert(object.clone());
                words.add_written(self.engine, definition);
            }
        }
        self.reads.extend(known);
        // A full-text index of SQLite names its content table in its definition.
        for (_, table) in self.tables.mentioned(words) {
            table.options.get("virtual").into_iter().for_each(|definition| words.add(definition));
        }

        let mut mentioned = Tables::new();
        for (name, table) in
            self.tables.mentioned(words).into_iter().filter(|(name, _)| words.mentions_table(name))
        {
            let columns = table.columns.iter().map(|column| column.name.clone());
            mentioned.entry((*name).clone()).or_default().extend(columns);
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
        let written = BTreeSet::from_iter(self.writes.iter().filter_map(|object| object.table.as_ref()));
        for (name, table) in written.into_iter().filter_map(|name| schema.tables.get_key_value(name)) {
            let mut altered: Vec<&String> = table.columns.iter().map(|column| &column.name).collect();
            altered.retain(|column| self.writes.contains(&Object::part("column", name, column)));
            if altered.is_empty() {
                continue;
            }
            // The planner has checked whether the table's triggers and their functions use the column.
            for (trigger, definition) in application_triggers(table) {
                self.reads.extend(self.mentioned_objects(&Words::of([definition])));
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
    fn keys(&self, name: &str, statement: &Words) -> Vec<Object> {
        let Some(table) = self.before.schema.tables.get(name) else { return Vec::new() };
        let constraints = table.constraints.iter().filter(|(_, known)| match known.kind {
            ConstraintKind::Unique if self.engine == Engine::Postgres => {
                known.columns.iter().all(|column| statement.has(column))
            }
            kind => matches!(kind, ConstraintKind::PrimaryKey | ConstraintKind::Unique),
        });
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
            self.writes.iter().filter(|object| self.definition(object).is_some()).collect();
        altered.retain(|object| object.table.is_none() || object.kind == "column");
        if altered.is_empty() {
            return;
        }
        for (object, definition) in &self.before.schema.definitions() {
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

/// False when a statement names the table behind no REFERENCES.
fn may_be_parent(engine: Engine, sql: &str, table: &str) -> bool {
    let (words, table) = (plain_words(engine, sql), bare(table).to_lowercase());
    let mut parents = words.split(|word| word == "references").skip(1);
    // Up to three words: schema, dot and table.
    !words.iter().any(|word| word == "references")
        || parents.any(|rest| rest.iter().take(3).any(|word| word.ends_with(&table)))
}

/// True for a step's CREATE TABLE.
fn creates_table(engine: Engine, sql: &str) -> bool {
    let mut tokens = lockstep_sql::tokens(engine, sql);
    ["create", "table"]
        .iter()
        .all(|keyword| tokens.next().is_some_and(|token| token.text.eq_ignore_ascii_case(keyword)))
}

/// A table's triggers and their definitions, without those of Lockstep.
fn application_triggers(table: &Table) -> impl Iterator<Item = (&String, &String)> {
    table.triggers.iter().filter(|(trigger, _)| !name::is_helper(trigger))
}

/// Views, functions and whatever else is no table: kind, name and definition.
fn others(schema: &Schema) -> impl Iterator<Item = (&String, &String, &String)> {
    let objects = schema
        .objects
        .iter()
        .flat_map(|(kind, objects)| objects.iter().map(move |(name, definition)| (kind, name, definition)));
    objects.filter(|(_, name, _)| !name::is_helper(name))
}

/// The same by name.
fn objects_by_name(schema: &Schema) -> NameIndex<'_, (Object, &String)> {
    NameIndex::of(
        others(schema).map(|(kind, name, definition)| (name.as_str(), (Object::whole(kind, name), definition))),
    )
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

/// In `ALTER TYPE` and the like, the second word names no object.
fn without_command(sql: &str) -> &str {
    match Vec::from_iter(sql.splitn(3, ' '))[..] {
        [verb, kind, rest]
            if name::is_listed("alter create drop", &verb.to_lowercase())
                && kind.chars().all(char::is_alphabetic) =>
        {
            rest
        }
        _ => sql,
    }
}
