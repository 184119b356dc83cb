//! What the server could do only by copying the table while writes wait: the table is copied online, and the copy
//! takes its name in one statement.
//!
//! The copy is like the table and empty when it gets its new form. Triggers and batches bring the rows over ([`crate::rules::mysql::table::copy`]). When it
//! is proven to hold the same, `RENAME TABLE` gives both tables their new names in one moment. From then on the old one is followed
//! no more, and goes when that is approved: there is no way back from the rename, and it waits for approval itself.
//!
//! Triggers that bring writes back to the old form would have to be there before the rename, and name a table that is not. With tables
//! that stand in for it until then, MariaDB tells clients in the moment of the rename that one of them does not exist.

use crate::catalog::table::Options;
use crate::draft::{Draft, Drafts, catalog_assertion};
use crate::fold::mysql::schema;
use crate::fold::mysql::schema::collation;
use crate::name::own;
use crate::rules::mysql::column::shadow::Keys;
use crate::rules::mysql::column::{conversion, types};
use crate::rules::mysql::constraint;
use crate::rules::mysql::dialect::Mysql;
use crate::rules::mysql::dialect::{RuleContext, TableInfo, step};
use crate::rules::mysql::lock::{COPY, EXCLUSIVE};
use crate::rules::mysql::object::trigger;
use crate::rules::mysql::table::copy::Copy;
use crate::rules::mysql::table::{cascades, definition, log_copy, vector_index};
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::guard;
use crate::rules::strategy::shadow_column;
use crate::rules::strategy::unknown_objects::KnownObjects;
use crate::wording::{Refused, hazard, notice, refusal};
use lockstep_core::schema::{Column, Table};
use lockstep_core::step::{Action, Assertion, ClientRequirement, Phase};
use lockstep_sql::mysql::clause::{self, Clause};
use lockstep_sql::mysql::key::{ForeignKey, KeyKind};
use lockstep_sql::mysql::text::{literal, quote, same};
use std::collections::BTreeSet;

/// True for a clause that a copy can have while clients go on as they are; `others` are those that it has already.
pub(crate) fn can(found: &TableInfo, others: &[Clause], clause: &Clause) -> bool {
    match clause {
        Clause::AddColumn { new, .. } => {
            let has_value =
                !new.not_null || new.generated.is_some() || new.default.is_some() || new.auto_increment;
            new.references.is_none() && has_value && found.column(&new.name).is_err()
        }
        Clause::Change { from, new, .. } => {
            // NULL would be refused in the copy, or become the present time, while clients may still write it.
            let may_be_null =
                types::is_timestamp(&new.data_type) || found.column(from).is_ok_and(|old| old.nullable);
            same(from, &new.name) && !new.unique && !(new.not_null && may_be_null)
        }
        Clause::AddKey(key) => {
            let is_on_new = key.columns().iter().any(|column| clause::adds(others, column));
            let is_beside_special = key.kind != KeyKind::Primary
                && (vector_index::of(found).is_some() || schema::hash_key(&found.table).is_some());
            schema::index(&found.table, &key.name).is_none() && (key.blocks() || is_beside_special || is_on_new)
        }
        Clause::AddCheck { .. }
        | Clause::DropPrimaryKey
        | Clause::Convert(_)
        | Clause::Repartition { .. }
        | Clause::Force => true,
        _ => false,
    }
}

pub(crate) fn plan(rule: &mut RuleContext<'_>, found: &TableInfo, clauses: &[Clause]) -> Planned {
    refuse(rule, found)?;
    let key = found.batch_key()?;
    if let Some(planned) = log_copy::plan(rule, found, clauses, &key)? {
        return Ok(planned);
    }
    let of_key =
        || notice!(LogNotUsed { table: found, cause: "the log cannot identify rows by this type of key" });
    let notices = Vec::from_iter(
        log_copy::fallback_notice(rule, found).or_else(|| log_copy::suits(rule, found).then(of_key)),
    );
    let (name, names, rows) = (&found.name, Names::of(&found.name), found.rows);
    let (becomes, mut form) = definition::form(rule.target, found, clauses, &names.copy)?;
    definition::refuse_keys(found, &becomes, &key)?;
    definition::refuse_new_unique_key(found, &becomes)?;
    conversion::check_copy(rule.statement, found, &becomes)?;
    let keys = Keys { indexes: Vec::new(), foreign: schema::foreign_keys(&found.table).collect() };
    let (cascading, passive): (Vec<_>, Vec<_>) =
        keys.twins(found).foreign.into_iter().partition(ForeignKey::cascades);
    form.extend(cascading.iter().flat_map(|key| constraint::unchecked(rule, &names.copy, &key.adding())));
    let parents = BTreeSet::from_iter(cascading.iter().map(|key| key.target.as_str()));
    let come = Copy {
        target: rule.target,
        from: found,
        to: names.copy.clone(),
        becomes: &becomes,
        form,
        key,
        is_rollback: false,
    };
    definition::refuse_computed_in_utc(&come)?;
    let (children, changed) = (children(rule, found, &becomes)?, definition::changed_types(found, &becomes));
    let on_copy = passive.into_iter().map(|key| {
        // A key that points at its own table points at the copy there.
        let key = if key.target == *name { ForeignKey { target: names.copy.clone(), ..key } } else { key };
        constraint::trusted(rule, &names.copy, &key, &key.adding()).goes_through(rows)
    });
    let mut copy = come.steps(on_copy.chain([names.noted()]).collect());
    copy.make
        .require(definition::conditions(found, &becomes, clauses).chain(definition::collisions(found, &becomes)));
    copy.make.require(cascading.iter().map(|key| constraint::orphans(name, key)));
    copy.make = copy.make.holds_all(parents.clone(), EXCLUSIVE);
    let mut steps = copy.steps();
    if !changed.is_empty() {
        steps.extend(shadow_column::switches(&format!("{} in the copy", changed.join(", "))));
    }
    let why = "The copy has the same key, and every row that is written is checked there.";
    let without = |key: &ForeignKey| match key.cascades() {
        true => cascades::renamed(rule, found, key),
        false => constraint::without(rule, found, key).goes_through(rows).why(why),
    };
    let mut last = Vec::from_iter(keys.foreign.iter().map(without));
    let (moved, named): (Vec<_>, Vec<_>) =
        children.iter().map(|(table, key)| names.follow(rule, table, key)).unzip();
    last.extend(moved);
    let (known, mut swap, mut gone) = (KnownObjects::of(rule, found), names.swap(&come), names.gone());
    guard::protect::<Mysql>(&mut swap, name, known.only_left_by_copy(name, &names.copy));
    guard::protect::<Mysql>(&mut gone, &names.old, known.only_left_by_copy(&names.old, name));
    if let Action::Statements { statements, .. } = &mut swap.step.forward {
        statements.extend(cascades::dropping(rule, found, &names.old));
    }
    last.push(swap.holds_all(parents.clone(), EXCLUSIVE));
    // No hazard tells the new release of the old character set, so it waits for a swap that need not wait for the old release.
    let is_needed = definition::is_needed(found, &becomes, clauses)
        || (changed.is_empty() && definition::changes_charset(found, &becomes));
    last.extend(is_needed.then(|| shadow_column::in_effect(name)));
    last.extend(trigger::named(rule.target.engine, &found.table, name, &names.old));
    last.extend(named.into_iter().chain([gone]).chain(keys.named(rule, found)));
    if changed.is_empty() {
        // Nobody can tell.
        last.iter_mut().for_each(|draft| draft.step.requires = ClientRequirement::Nothing);
    }
    steps.extend(last);
    let mut hazards = vec![hazard!(CopyTakesRoom { name }), hazard!(CopyMissesTruncate { name })];
    hazards.extend([hazard!(CopyIsIrreversible { name }), hazard!(CopyFailsOldTransactions { name })]);
    hazards.extend((come.counts() && rule.is_mysql()).then(|| hazard!(CopyReusesNumbers { name })));
    hazards.extend(changed.iter().map(|what| hazard!(CopyHasOtherType { what })));
    hazards.extend(parents.iter().map(|parent| hazard!(CopyWithParent { name, parent })));
    hazards.extend(definition::merging_keys(found, &becomes));
    hazards.extend(children.iter().map(|(table, key)| hazard!(CopyFailsIgnore { key: key.name, table })));
    *rule.table_mut(name) = becomes;
    Ok(Drafts { notices, ..on(name, steps) }
        .can_follow_release_if(!is_needed)
        .touching(keys.foreign.iter().map(|key| &key.target).chain(children.iter().map(|(table, _)| table)))
        .instead_of(COPY.rewriting(name, rows))
        .with_hazards(hazards))
}

/// Refuses tables whose writes triggers do not see, or whose belongings would stay with the old form.
fn refuse(rule: &RuleContext<'_>, found: &TableInfo) -> Result<(), Refused> {
    let name = &found.name;
    let options = Options::of(&found.table);
    if options.engine.is_some_and(|engine| !same(engine, "InnoDB")) {
        return Err(refusal!(CopyOfOtherEngine { name }));
    }
    if options.is_versioned {
        return Err(refusal!(CopyOfVersioned { name }));
    }
    cascades::refuse_cycle(rule, found)
}

/// Foreign keys of other tables that point at this one, with their tables. Refused where the copy's columns would not fit them.
fn children(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    becomes: &Table,
) -> Result<Vec<(String, ForeignKey)>, Refused> {
    let changes = |column: &&String| {
        let text = |table, known: &Column| {
            collation(table, known).filter(|_| types::is_text(&known.data_type)).map(str::to_owned)
        };
        let form = |table| schema::column(table, column).map(|known| (&known.data_type, text(table, known)));
        form(&found.table) != form(becomes)
    };
    let keys = Vec::from_iter(schema::foreign_keys_to(rule.catalog, &found.name));
    for (table, key) in &keys {
        if let Some(column) = key.target_columns.iter().find(changes) {
            return Err(refusal!(CopyChangesReferenced {
                table: found,
                key: key.name,
                child: table,
                column: found.display_name(column)
            }));
        }
    }
    Ok(keys.into_iter().filter(|(table, _)| *table != found.name).collect())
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
        let since = quote(&self.since);
        let (make, drop) = (format!("CREATE TABLE {since} (id int PRIMARY KEY)"), format!("DROP TABLE {since}"));
        step(format!("mark the copy of {} as complete", self.table), Phase::Validate, make, drop)
            .why(
                "Transactions that began before this marker table was created would not see all rows of the copy.",
            )
            .unmerged()
    }

    /// The step that points a foreign key of another table at the copy, and the one that gives it its name back after the swap.
    fn follow(&self, rule: &RuleContext<'_>, child: &str, key: &ForeignKey) -> (Draft, Draft) {
        // In one statement, so that at every moment the server checks the key against a table that has all rows.
        let exchange = |name: String, from: &ForeignKey, to: &ForeignKey| {
            let clauses =
                [(from, to), (to, from)].map(|(from, to)| format!("{}, {}", from.dropping(), to.adding()));
            let [forward, revert] = clauses.map(|clause| constraint::unchecked(rule, child, &clause));
            let step = step(name, Phase::Contract, forward, revert).holds_all([child, &self.table], EXCLUSIVE);
            step.restored_at_once().unmerged()
        };
        let (name, twin) = (&key.name, key.named(&own("child", &[child, &key.name])));
        let on_copy = ForeignKey { target: self.copy.clone(), ..twin.clone() };
        let moved = exchange(format!("point foreign key {name} of {child} at the copy"), key, &on_copy)
            .why("The copy has the same rows, and the foreign key follows it through the swap.");
        (
            moved,
            exchange(format!("restore the name of foreign key {name} of {child}"), &twin, key)
                .why("The foreign key had a temporary name during the swap."),
        )
    }

    fn swap(&self, come: &Copy<'_>) -> Draft {
        let Self { table, copy, old, .. } = self;
        let rename =
            format!("RENAME TABLE {} TO {}, {} TO {}", quote(table), quote(old), quote(copy), quote(table));
        let why = "The swap is one atomic statement: the name is never missing, and no write is lost. \
            Later writes do not reach the old table.";
        let mut swap = self.for_good(&format!("swap {table} with its copy"), rename, why);
        swap.require([come.is_as_long(), self.nobody_reads_what_was()]);
        swap.step.is_point_of_no_return = true;
        swap
    }

    /// A transaction that began before the copy was whole would not see all of its rows. One in another database may yet
    /// read the table by its full name, and counts if it keeps its snapshot.
    fn nobody_reads_what_was(&self) -> Assertion {
        let violations_query = format!(
            "SELECT CONCAT(p.USER, '@', p.HOST, ' has a transaction open since ', t.trx_started) AS problem, \
             CONCAT('end it, or: KILL ', p.ID) AS remedy FROM information_schema.INNODB_TRX AS t JOIN information_schema.PROCESSLIST AS \
             p ON p.ID = t.trx_mysql_thread_id WHERE (COALESCE(p.DB, DATABASE()) = DATABASE() \
             OR t.trx_isolation_level = 'REPEATABLE READ') AND p.ID <> CONNECTION_ID() AND t.trx_started <= (SELECT \
             CONVERT_TZ(CREATE_TIME, @@session.time_zone, 'SYSTEM') FROM information_schema.TABLES WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = {})",
            literal(&self.since)
        );
        let name = format!("no open transaction began before the copy of {} was complete", self.table);
        catalog_assertion(name, violations_query)
    }

    fn gone(&self) -> Draft {
        let why = "No client uses the old table; until this step is approved, \
            it keeps its rows as they were at the swap.";
        let drop = format!("DROP TABLE {}, {}", quote(&self.old), quote(&self.since));
        self.for_good(&format!("drop the original of {}", self.table), drop, why)
    }

    fn for_good(&self, name: &str, statement: String, why: &str) -> Draft {
        step(name, Phase::Contract, statement, None).holds(&self.table, EXCLUSIVE).why(why).unmerged()
    }
}
