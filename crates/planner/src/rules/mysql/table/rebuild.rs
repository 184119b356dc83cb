//! What the server could do only by copying the table while writes wait: the table is copied online, and the copy
//! takes its name in one statement.
//!
//! The copy is like the table and empty when it gets its new form. Triggers and batches bring the rows over ([`crate::rules::mysql::table::copy`]). When it
//! is proven to hold the same, `RENAME TABLE` gives both tables their new names in one moment. From then on the old one is followed
//! no more, and goes when that is approved: there is no way back from the rename, and it waits for approval itself.
//!
//! Triggers that bring writes back to the old form would have to be there before the rename, and name a table that is not. With tables
//! that stand in for it until then, MariaDB tells clients in the moment of the rename that one of them does not exist.

use crate::catalog::column::Attributes;
use crate::catalog::table::Options;
use crate::draft::{Draft, catalog_assertion};
use crate::name::{backquote as q, own};
use crate::rules::mysql::clause::{self, Clause};
use crate::rules::mysql::column::{charset_of, conversion, shadow, types};
use crate::rules::mysql::dialect::{Found, Rule, step};
use crate::rules::mysql::index::key::{self, ForeignKey, KeyKind};
use crate::rules::mysql::lock::{COPY, EXCLUSIVE};
use crate::rules::mysql::object::trigger;
use crate::rules::mysql::table::charset;
use crate::rules::mysql::table::copy::{Copy, collation};
use crate::rules::mysql::text::{includes, literal, mentions, same};
use crate::rules::mysql::{algorithm, apply_clause, constraint, schema};
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::shadow_column;
use crate::wording::{Hazard, Refused, hazard, refusal};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, ConstraintKind, Table};
use lockstep_core::step::{Assertion, ClientRequirement, Phase};
use std::collections::BTreeMap;

/// True for a clause that a copy can have while clients go on as they are; `others` are those that it has already.
pub(crate) fn can(found: &Found, others: &[Clause], clause: &Clause) -> bool {
    match clause {
        Clause::AddColumn { new, .. } => {
            let has_value =
                !new.not_null || new.generated.is_some() || new.default.is_some() || new.auto_increment;
            new.references.is_none() && has_value && schema::column(&found.table, &new.name).is_none()
        }
        Clause::Change { from, new } => {
            // NULL would become the present time in the copy.
            let is_present_time = new.not_null && new.data_type.starts_with("timestamp");
            same(from, &new.name) && !new.unique && new.references.is_none() && !is_present_time
        }
        Clause::AddKey(key) => {
            let is_taken = key.name.as_ref().is_some_and(|name| schema::index(&found.table, name).is_some());
            let is_on_new = key.columns.iter().flatten().any(|column| clause::adds(others, column));
            !is_taken && (algorithm::blocks(key.kind) || is_on_new)
        }
        Clause::AddCheck { .. } | Clause::DropPrimaryKey | Clause::Convert { .. } => true,
        Clause::Partition(text) => {
            let text = text.to_lowercase();
            text.starts_with("partition by") || text.starts_with("remove partitioning")
        }
        _ => false,
    }
}

/// The new form: what the table becomes, and the clauses that make it of the old one.
struct Form {
    becomes: Table,
    clauses: Vec<String>,
    /// The clauses about partitions stand by themselves.
    partitions: Option<String>,
}

pub(crate) fn plan(rule: &mut Rule<'_>, found: &Found, clauses: &[Clause]) -> Planned {
    let key = found.batch_key()?;
    refuse(rule, found)?;
    let mut form = form(rule, found, clauses)?;
    let kept = kept_indexes(found);
    form.clauses.splice(0..0, kept);
    refuse_keys(found, &form.becomes, &key)?;
    conversion::refuse_labels(found, &form.becomes)?;
    for there in &found.table.columns {
        if let Some(made) = schema::column(&form.becomes, &there.name) {
            conversion::check(found, there, &form.becomes, made)?;
        }
    }
    let name = &found.name;
    let names = Names::of(name);
    let come = Copy {
        target: rule.target,
        from: found,
        to: names.copy.clone(),
        becomes: &form.becomes,
        form: altered(&names.copy, &form.clauses, form.partitions.as_ref()),
        key,
        label: format!("a copy of {name}"),
    };
    refuse_computed_in_utc(&come)?;
    let rows = rule.rows(name);
    let foreign = schema::foreign_keys(&found.table);
    let own_keys: Vec<_> = foreign.iter().map(|(known, key)| (shadow::own(found, known), key.clone())).collect();
    let children = children(rule, found, &form.becomes)?;
    let changed = changed_types(found, &form.becomes);
    // A key that points at its own table points at the copy there.
    let on_copy = own_keys.iter().map(|(own, key)| {
        let target = if key.target == *name { &names.copy } else { &key.target };
        shadow::foreign_key(rule, &names.copy, own, &ForeignKey { target: target.clone(), ..key.clone() }, rows)
    });
    let mut copy = come.steps(on_copy.chain([names.noted()]).collect());
    copy.make.require(conditions(found, clauses));
    let mut steps = copy.steps();
    if !changed.is_empty() {
        steps.extend(shadow_column::switches(&format!("{} in the new form", changed.join(", "))));
    }
    let why = "The copy has the same key, and every row that is written is checked there.";
    let mut last =
        Vec::from_iter(foreign.iter().map(|(known, key)| shadow::without(rule, found, known, key, rows).why(why)));
    last.extend(children.iter().map(|child| child.points_at_copy(rule, &names)));
    last.push(names.swap(&come));
    let is_needed = is_needed(found, &form.becomes, clauses);
    last.extend(is_needed.then(|| shadow_column::in_effect(name)));
    last.extend(trigger::named(rule.target.engine, &found.table, name, &names.old));
    last.extend(children.iter().map(|child| child.has_its_name(rule, &names)));
    last.push(names.gone());
    let carried = |foreign_keys| shadow::Carried { indexes: Vec::new(), foreign_keys };
    last.extend(shadow::renamed(rule, found, &carried(own_keys), &carried(foreign.clone())));
    if changed.is_empty() {
        // Nobody can tell.
        last.iter_mut().for_each(|draft| draft.step.requires = ClientRequirement::Nothing);
    }
    steps.extend(last);
    steps.iter_mut().for_each(|draft| draft.step.can_follow_release = !is_needed);
    let mut hazards = hazards(name, &come);
    hazards.extend(changed.iter().map(|what| hazard!(CopyHasOtherType(what))));
    hazards.extend(children.iter().map(|child| hazard!(CopyFailsIgnore(child.name, child.table))));
    *rule.table_mut(name) = form.becomes;
    Ok(on(name, steps)
        .touching(foreign.into_iter().map(|(_, key)| key.target))
        .touching(children.into_iter().map(|child| child.table))
        .instead_of(COPY.rewriting(name, rows))
        .with_hazards(hazards))
}

fn hazards(name: &str, come: &Copy<'_>) -> Vec<Hazard> {
    let mut hazards =
        vec![hazard!(CopyTakesRoom(name)), hazard!(CopyMissesTruncate(name)), hazard!(CopyIsIrreversible(name))];
    if come.counts() && come.target.engine == Engine::Mysql {
        hazards.push(hazard!(CopyReusesNumbers(name)));
    }
    hazards
}

fn altered(table: &str, clauses: &[String], partitions: Option<&String>) -> Vec<String> {
    let clauses = Some(clauses.join(", ")).filter(|text| !text.is_empty());
    clauses.iter().chain(partitions).map(|text| format!("ALTER TABLE {} {text}", q(table))).collect()
}

/// Columns whose type clients can tell, as they are shown.
fn changed_types(found: &Found, becomes: &Table) -> Vec<String> {
    let is_other = |column: &&Column| {
        let old = schema::column(&found.table, &column.name);
        let is_text = |old: &str| types::is_text(old) && types::is_text(&column.data_type);
        old.is_some_and(|old| old.data_type != column.data_type && !is_text(&old.data_type))
    };
    becomes.columns.iter().filter(is_other).map(|column| found.shown(&column.name)).collect()
}

/// True when the new release cannot work before the copy has the name. `MATCH` fails without its index.
fn is_needed(found: &Found, becomes: &Table, clauses: &[Clause]) -> bool {
    let is_needed = |made: &Column| {
        schema::column(&found.table, &made.name).is_none_or(|there| conversion::is_needed(there, made))
    };
    let is_fulltext = |clause: &Clause| matches!(clause, Clause::AddKey(key) if key.kind == KeyKind::Fulltext);
    becomes.columns.iter().any(is_needed) || clauses.iter().any(is_fulltext)
}

/// What is computed from a timestamp and then stored or indexed depends on the time zone of the statement that writes the row.
fn refuse_computed_in_utc(come: &Copy<'_>) -> Result<(), Refused> {
    let Table { columns, indexes, .. } = come.becomes;
    let is_local = |column: &&Column| {
        let Some((expression, is_stored)) = Attributes::of(column).generated else { return false };
        (is_stored || indexes.values().any(|index| mentions(&index.definition, &column.name)))
            && columns
                .iter()
                .any(|other| types::is_timestamp(&other.data_type) && mentions(expression, &other.name))
    };
    match columns.iter().find(is_local).filter(|_| come.needs_utc()) {
        Some(column) => Err(refusal!(CopyComputesInUtc(come.from, come.from.shown(&column.name)))),
        None => Ok(()),
    }
}

/// Refuses tables whose writes triggers do not see, or whose belongings would stay with the old form.
fn refuse(rule: &Rule<'_>, found: &Found) -> Result<(), Refused> {
    let name = &found.name;
    let options = Options::of(&found.table);
    if options.engine.is_some_and(|engine| !same(engine, "InnoDB")) {
        return Err(refusal!(CopyOfOtherEngine(name)));
    }
    if options.is_versioned {
        return Err(refusal!(CopyOfVersioned(name)));
    }
    let writes = |key: &ForeignKey| key.on_delete.or(key.on_update).is_some();
    if let Some((key, _)) = schema::foreign_keys(&found.table).into_iter().find(|(_, key)| writes(key)) {
        return Err(refusal!(CopyWithCascade(name, key)));
    }
    let is_check = |kind| kind == ConstraintKind::Check;
    if rule.target.engine == Engine::Mysql && found.table.constraints.values().any(|known| is_check(known.kind)) {
        return Err(refusal!(CopyWithChecks(name)));
    }
    Ok(())
}

/// A foreign key of another table that points at the one that is copied.
struct Child {
    table: String,
    name: String,
    key: ForeignKey,
}

impl Child {
    /// In one statement, so that at every moment the server checks the key against a table that has all rows.
    fn exchange(&self, rule: &Rule<'_>, names: [&str; 2], target: &str) -> Vec<String> {
        let key = ForeignKey { target: target.to_owned(), ..self.key.clone() };
        let [from, to] = names.map(q);
        let clause = format!("DROP FOREIGN KEY {from}, ADD CONSTRAINT {to} {}", key.definition());
        constraint::unchecked(rule, &self.table, &clause)
    }

    fn own_name(&self) -> String {
        own("child", &[&self.table, &self.name])
    }

    fn points_at_copy(&self, rule: &Rule<'_>, names: &Names) -> Draft {
        let own = self.own_name();
        let forward = self.exchange(rule, [&self.name, &own], &names.copy);
        let revert = self.exchange(rule, [&own, &self.name], &names.table);
        let name = format!("{} of {} points at the copy", self.name, self.table);
        self.step(names, &name, forward, revert)
            .why("The copy has the same rows, and takes the key along when it gets the name.")
    }

    fn has_its_name(&self, rule: &Rule<'_>, names: &Names) -> Draft {
        let own = self.own_name();
        let forward = self.exchange(rule, [&own, &self.name], &names.table);
        let revert = self.exchange(rule, [&self.name, &own], &names.table);
        self.step(names, &format!("name of {} of {}", self.name, self.table), forward, revert)
            .why("The key gets its name back.")
    }

    fn step(&self, names: &Names, name: &str, forward: Vec<String>, revert: Vec<String>) -> Draft {
        step(name, Phase::Contract, forward, revert)
            .holds(&self.table, EXCLUSIVE)
            .holds(&names.table, EXCLUSIVE)
            .restored_at_once()
            .unmerged()
    }
}

/// Keys that point at the table. Refused where the copy's columns would not fit them.
fn children(rule: &Rule<'_>, found: &Found, becomes: &Table) -> Result<Vec<Child>, Refused> {
    let mut children = Vec::new();
    for (table, known) in &rule.catalog.schema.tables {
        let keys = schema::foreign_keys(known).into_iter().filter(|(_, key)| key.target == found.name);
        for (name, key) in keys {
            let is_same = |column: &String| {
                let form =
                    |table| schema::column(table, column).map(|found| (&found.data_type, collation(table, found)));
                form(&found.table) == form(becomes)
            };
            if let Some(column) = key.target_columns.iter().find(|column| !is_same(column)) {
                return Err(refusal!(CopyChangesReferenced(found, name, table, found.shown(column))));
            }
            if *table != found.name {
                children.push(Child { table: table.clone(), name, key });
            }
        }
    }
    Ok(children)
}

/// The copy must tell rows apart as the table does, and nothing else may make two rows one.
fn refuse_keys(found: &Found, becomes: &Table, key: &[String]) -> Result<(), Refused> {
    let unique = |table: &Table| -> Vec<Vec<String>> {
        let indexes = table.indexes.values().filter(|index| index.unique).map(schema::columns_of);
        schema::primary_key(table).map(<[String]>::to_vec).into_iter().chain(indexes).collect()
    };
    let is_same = |one: &[String], other: &[String]| {
        one.len() == other.len() && one.iter().zip(other).all(|(one, other)| same(one, other))
    };
    let is_computed = |name: &&String| schema::column(becomes, name).is_some_and(|made| made.generated.is_some());
    if let Some(column) = key.iter().find(is_computed) {
        return Err(refusal!(CopyByComputedKey(found, column)));
    }
    let (old, new) = (unique(&found.table), unique(becomes));
    if !new.iter().any(|columns| is_same(columns, key)) {
        return Err(refusal!(CopyLosesKey(found, key.join(", "))));
    }
    for columns in &new {
        let is_new = |column: &String| schema::column(&found.table, column).is_none();
        let is_added = !old.iter().any(|old| is_same(old, columns)) && !columns.iter().any(is_new);
        if is_added {
            return Err(refusal!(CopyAddsUniqueKey(columns.join(", "))));
        }
        for column in columns {
            let pair = schema::column(&found.table, column).zip(schema::column(becomes, column));
            if let Some((old, new)) = pair
                && types::is_text(&old.data_type)
                && !tells_apart_as(collation(&found.table, old), collation(becomes, new))
            {
                return Err(refusal!(CopyMergesKeys(column)));
            }
        }
    }
    Ok(())
}

/// True when the same texts are the same in both: the kinds of utf8 differ in what they can hold only.
fn tells_apart_as(one: Option<&str>, other: Option<&str>) -> bool {
    let (Some(one), Some(other)) = (one, other) else { return one == other };
    let rules = |collation: &str| collation.split_once('_').map(|(_, rules)| rules.to_owned());
    one == other || (charset_of(one) == "utf8mb3" && charset_of(other) == "utf8mb4" && rules(one) == rules(other))
}

fn form(rule: &Rule<'_>, found: &Found, clauses: &[Clause]) -> Result<Form, Refused> {
    let engine = rule.target.engine;
    let mut form = Form { becomes: found.table.clone(), clauses: Vec::new(), partitions: None };
    for clause in clauses {
        let before = form.becomes.clone();
        let clause = named(&before, engine, &found.name, clause);
        refuse_asking(found, &before, &clause)?;
        apply_clause::clause(engine, &found.name, &mut form.becomes, &clause);
        if let Clause::Partition(text) = &clause {
            form.partitions = Some(text.clone());
            continue;
        }
        form.clauses.push(written(engine, &clause));
    }
    Ok(form)
}

/// Indexes that the server may have made for a foreign key: it would put another in their place when the copy gets its own, unless they
/// are made again by their names.
fn kept_indexes(found: &Found) -> Vec<String> {
    let keys = schema::foreign_keys(&found.table);
    let made: BTreeMap<_, _> = keys.iter().flat_map(|(_, key)| constraint::made_for(&found.table, key)).collect();
    made.into_iter()
        .flat_map(|(name, index)| [format!("DROP KEY {}", q(name)), format!("ADD {}", index.definition)])
        .collect()
}

/// Names that the server would make up of those of the table.
fn named(table: &Table, engine: Engine, name: &str, clause: &Clause) -> Clause {
    match clause {
        Clause::AddKey(key) => {
            let name = schema::name_of_key(table, key);
            Clause::AddKey(key::Key { name: Some(name), ..key.clone() })
        }
        Clause::AddCheck { name: check, expression, behind } => {
            let check = schema::put_check(&mut table.clone(), engine, name, check.as_deref(), expression);
            Clause::AddCheck { name: Some(check), expression: expression.clone(), behind: behind.clone() }
        }
        other => other.clone(),
    }
}

/// NULL would be refused in the copy while clients may still write it.
fn refuse_asking(found: &Found, before: &Table, clause: &Clause) -> Result<(), Refused> {
    let Clause::Change { from, new } = clause else { return Ok(()) };
    let there = Found { table: before.clone(), ..found.clone() }.column(from)?.clone();
    let is_foreign = |(_, key): &(String, ForeignKey)| includes(&key.columns, from);
    if there.nullable && new.not_null {
        return Err(refusal!(CopyAddsNotNull(found.shown(from))));
    }
    if there.data_type != new.data_type && schema::foreign_keys(before).iter().any(is_foreign) {
        return Err(refusal!(CopyChangesForeignKey(found.shown(from))));
    }
    Ok(())
}

/// A clause as the copy gets it.
fn written(engine: Engine, clause: &Clause) -> String {
    match clause {
        Clause::AddColumn { new, .. } => {
            let mut text = format!("ADD COLUMN {} {}{}", q(&new.name), new.definition(), new.place());
            for (is_wanted, kind) in [(new.primary, "PRIMARY KEY"), (new.unique, "UNIQUE KEY")] {
                if is_wanted {
                    text.push_str(&format!(", ADD {kind} ({})", q(&new.name)));
                }
            }
            text
        }
        Clause::Change { from, new } => {
            format!("CHANGE COLUMN {} {} {}{}", q(from), q(&new.name), new.definition(), new.place())
        }
        Clause::AddKey(key) if key.kind == KeyKind::Primary => format!("ADD {}", key.definition(schema::PRIMARY)),
        Clause::AddKey(key) => format!("ADD {}", key.written(key.name.as_deref().unwrap_or_default())),
        Clause::AddCheck { name, expression, behind } => {
            let name = q(name.as_deref().unwrap_or_default());
            format!("ADD CONSTRAINT {name} CHECK ({expression}) {behind}").trim_end().to_owned()
        }
        Clause::DropPrimaryKey => "DROP PRIMARY KEY".to_owned(),
        Clause::Convert { charset, collation } => {
            let wanted = charset::wanted(engine, charset.as_deref(), collation.as_deref());
            format!("CONVERT TO CHARACTER SET {} COLLATE {wanted}", charset_of(&wanted))
        }
        _ => String::new(),
    }
}

/// What must hold of the rows before anything is copied.
fn conditions(found: &Found, clauses: &[Clause]) -> impl Iterator<Item = Assertion> {
    clauses.iter().filter_map(move |clause| {
        let Clause::AddCheck { expression, .. } = clause else { return None };
        Some(found.no_row(format!("every row of {found} fulfils the new check"), format!("NOT ({expression})")))
    })
}

/// The names that the tables have in turn.
struct Names {
    table: String,
    /// The copy, before it takes the table's name.
    copy: String,
    /// What was the table, after that.
    old: String,
    /// A table that tells by its age since when the copy is whole.
    since: String,
}

impl Names {
    fn of(table: &str) -> Self {
        let name = |purpose: &str| own(purpose, &[table]);
        Self { table: table.to_owned(), copy: name("copy"), old: name("old"), since: name("since") }
    }

    fn noted(&self) -> Draft {
        let make = vec![format!("CREATE TABLE {} (id int)", q(&self.since))];
        let drop = vec![format!("DROP TABLE {}", q(&self.since))];
        step(format!("note that the copy of {} is whole", self.table), Phase::Validate, make, drop)
            .why("Transactions that are older than this table would not see all rows of the copy.")
            .unmerged()
    }

    fn swap(&self, come: &Copy<'_>) -> Draft {
        let Self { table, copy, old, .. } = self;
        let rename = format!("RENAME TABLE {} TO {}, {} TO {}", q(table), q(old), q(copy), q(table));
        let why = "One statement: no client finds the name missing, and no write falls in between. What is written from then on is not \
                   in the old form any more.";
        let mut swap = self.for_good(&format!("{} takes the name", come.label), rename, why);
        swap.require([come.is_as_long(), self.nobody_reads_what_was()]);
        swap
    }

    /// A transaction that began before the copy was whole would not see all of its rows.
    fn nobody_reads_what_was(&self) -> Assertion {
        let violations_query = format!(
            "SELECT CONCAT(p.USER, '@', p.HOST, ' has a transaction open since ', t.trx_started) AS problem, \
             CONCAT('end it, or: KILL ', p.ID) AS remedy FROM information_schema.INNODB_TRX AS t JOIN information_schema.PROCESSLIST AS \
             p ON p.ID = t.trx_mysql_thread_id WHERE p.DB = DATABASE() AND p.ID <> CONNECTION_ID() AND t.trx_started <= (SELECT \
             CREATE_TIME FROM information_schema.TABLES WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = {})",
            literal(&self.since)
        );
        catalog_assertion(
            format!("no transaction is open since before the copy of {} was whole", self.table),
            violations_query,
        )
    }

    fn gone(&self) -> Draft {
        let why = "Nobody uses the old form; until this is approved, its rows are there as they were when the copy took the name.";
        let drop = format!("DROP TABLE {}, {}", q(&self.old), q(&self.since));
        self.for_good(&format!("drop the old form of {}", self.table), drop, why)
    }

    fn for_good(&self, name: &str, statement: String, why: &str) -> Draft {
        step(name, Phase::Contract, statement, None).holds(&self.table, EXCLUSIVE).why(why).unmerged()
    }
}
