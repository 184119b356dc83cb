//! A [rebuild](super::rebuild) without triggers: the agent follows the binary log. The swap is reverted by the same swap in the other direction.

use crate::catalog::column::Attributes;
use crate::draft::{Draft, Drafts, Finish, Role};
use crate::fold::mysql::schema;
use crate::name::{own, own_last};
use crate::rules::mysql::column::{charset_of, conversion, types};
use crate::rules::mysql::dialect::{Mysql, RuleContext, TableInfo, step};
use crate::rules::mysql::lock::{COPY, EXCLUSIVE};
use crate::rules::mysql::table::copy::Copy;
use crate::rules::mysql::table::{definition, vector_index};
use crate::rules::rule::on;
use crate::rules::strategy::unknown_objects::KnownObjects;
use crate::rules::strategy::{guard, shadow_column};
use crate::script::Directive;
use crate::wording::{Notice, Refused, hazard, notice};
use lockstep_core::schema::Table;
use lockstep_core::step::{Action, Phase};
use lockstep_sql::log_copy::{Task, can_read_key};
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::key::{Key, KeyKind};
use lockstep_sql::mysql::text::quote;
use lockstep_sql::token::tokens;

/// A replica repeats a build of so many rows within about a second.
const SMALL_ROWS_MAX: u64 = 100_000;

/// The helper tables. One upgrade may copy a table twice, and keeps both old ones.
struct Names {
    copy: String,
    old: String,
    checkpoints: String,
}

impl Names {
    fn of(rule: &RuleContext<'_>, table: &str) -> Self {
        let number = (rule.catalog.log_copies.iter().filter(|copied| *copied == table).count() + 1).to_string();
        let name = |purpose: &str| own(purpose, &[table, &number]);
        // The swap on MariaDB needs names that sort after the table's.
        let swapped = |purpose: &str| if rule.is_mysql() { name(purpose) } else { own_last(&name(purpose)) };
        Self { copy: swapped("new"), old: swapped("old"), checkpoints: name("log") }
    }
}

pub(super) fn suits(rule: &RuleContext<'_>, found: &TableInfo) -> bool {
    rule.catalog.mysql.copies_by_log && obstacle(rule, found).is_none()
}

pub(super) fn is_large(found: &TableInfo) -> bool {
    found.rows.is_none_or(|rows| rows > SMALL_ROWS_MAX)
}

/// By the directive, or by `ALGORITHM [=] COPY`.
pub(super) fn asks_for_copy(rule: &RuleContext<'_>) -> bool {
    let mut words = tokens(rule.target.engine, &rule.statement.sql);
    words.retain(|token| !token.is_symbol("="));
    rule.statement.says(&Directive::Copy)
        || words.windows(2).any(|pair| pair[0].is_word("algorithm") && pair[1].is_word("copy"))
}

/// Triggers and foreign keys would stay with the old table, and the log does not show what a key cascades. The driver cannot decode a
/// row with a compressed column.
fn obstacle(rule: &RuleContext<'_>, found: &TableInfo) -> Option<&'static str> {
    if !found.table.triggers.is_empty() {
        Some("the table has triggers")
    } else if schema::foreign_keys(&found.table).next().is_some() {
        Some("the table has a foreign key")
    } else if schema::foreign_keys_to(rule.catalog, &found.name).next().is_some() {
        Some("a foreign key references the table")
    } else if found.table.columns.iter().any(|column| types::is_compressed(&column.data_type)) {
        Some("the table has a COMPRESSED column")
    } else {
        (!rule.is_mysql() && found.name.as_str() >= "~").then_some("the table's name sorts after `~`")
    }
}

/// Names the node or the part of the table that rules the log out. `None` unless the settings ask for the log.
pub(crate) fn fallback_notice(rule: &RuleContext<'_>, found: &TableInfo) -> Option<Notice> {
    let of_table = || obstacle(rule, found).filter(|_| rule.catalog.mysql.copies_by_log);
    let cause = rule.catalog.log_copy_obstacle.as_deref().or_else(of_table)?;
    Some(notice!(LogNotUsed { table: found, cause }))
}

/// True when the log shows the column's values, and both tables sort by it alike.
fn can_identify(found: &TableInfo, becomes: &Table, name: &str) -> bool {
    let (Ok(old), Some(new)) = (found.column(name), schema::column(becomes, name)) else { return false };
    let [from, to] = [(old, &found.table), (new, becomes)].map(|(column, table)| {
        let kind = types::parts(&column.data_type).0;
        can_read_key(kind, schema::collation(table, column).map(charset_of)).then_some(kind)
    });
    let (Some(from), Some(to)) = (from, to) else { return false };
    old.data_type == new.data_type
        || (types::is_integer(from) && types::is_integer(to))
        || (from == "varchar" && to == from)
}

/// `None` where the copy needs triggers.
pub(super) fn plan(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    clauses: &[Clause],
    key: &[String],
) -> Result<Option<Drafts>, Refused> {
    let (name, names) = (&found.name, Names::of(rule, &found.name));
    let (becomes, form) = definition::form(rule.target, found, clauses, &names.copy)?;
    if !suits(rule, found) || !key.iter().all(|column| can_identify(found, &becomes, column)) {
        return Ok(None);
    }
    definition::refuse_keys(found, &becomes, key)?;
    conversion::check_copy(rule.statement, found, &becomes)?;
    let after = TableInfo { table: becomes.clone(), ..found.clone() };
    let forth = Copy {
        target: rule.target,
        from: found,
        to: names.copy.clone(),
        becomes: &becomes,
        form,
        key: key.to_vec(),
        is_rollback: false,
    };
    let back = Copy {
        from: &after,
        to: names.old.clone(),
        becomes: &found.table,
        form: Vec::new(),
        key: key.to_vec(),
        is_rollback: true,
        ..forth
    };
    definition::refuse_computed_in_utc(&forth)?;

    let mut steps = build(&forth, &names, deferred_indexes(rule, &after));
    steps[0]
        .require(definition::conditions(found, &becomes, clauses).chain(definition::collisions(found, &becomes)));
    let (changed, is_needed) =
        (definition::changed_types(found, &becomes), definition::is_needed(found, &becomes, clauses));
    if changed.is_empty() {
        steps.push(swap(rule, &forth, &back, &names, Phase::Validate));
    } else {
        // Without a switch before it, a cancellation would also revert a swap whose result is in use.
        steps[0].step.is_scaffolding = true;
        steps.extend(shadow_column::switches(&format!("{} in the copy", changed.join(", "))));
        steps.push(swap(rule, &forth, &back, &names, Phase::Contract).restored_at_once());
        steps.extend(is_needed.then(|| shadow_column::in_effect(name)));
    }
    steps.push(drop_old(name, &names));

    let mut hazards = vec![hazard!(CopyByLog { name })];
    hazards.extend(changed.iter().map(|what| hazard!(CopyHasOtherType { what })));
    hazards.extend(definition::merging_keys(found, &becomes));
    let adds_key = clauses.iter().any(|clause| matches!(clause, Clause::AddKey(key) if key.is_unique()));
    *rule.table_mut(name) = becomes;
    rule.catalog.log_copies.push(name.clone());
    let drafts = on(name, steps)
        .can_follow_release_if(!is_needed && !adds_key)
        .instead_of(COPY.rewriting(name, found.rows));
    Ok(Some(drafts.with_hazards(hazards)))
}

/// The indexes that the copy gets after its rows: sorting once is faster than inserting each entry.
///
/// That build cannot be throttled, and a replica applies nothing else meanwhile. People who ask for a copy want to avoid such builds.
fn deferred_indexes(rule: &RuleContext<'_>, copy: &TableInfo) -> Vec<String> {
    let server = rule.catalog.mysql;
    let avoids_builds = server.has_log_readers || server.always_copies || asks_for_copy(rule);
    if !rule.catalog.can_defer_indexes || avoids_builds || !is_large(copy) || vector_index::of(copy).is_some() {
        return Vec::new();
    }
    // AUTO_INCREMENT needs its index, and a computed value may depend on the session's settings.
    let is_ordinary = |name: &str| {
        copy.column(name).is_ok_and(|column| column.generated.is_none() && !Attributes::of(column).auto_increment)
    };
    let can_wait = |key: &Key| {
        key.kind == KeyKind::Plain
            && key.parts.iter().all(|(column, _)| column.as_deref().is_some_and(is_ordinary))
    };
    schema::keys(&copy.table).filter(can_wait).map(|key| key.name).collect()
}

fn build(copy: &Copy<'_>, names: &Names, deferred_indexes: Vec<String>) -> Vec<Draft> {
    let (table, to, spec) = (copy.from, quote(&copy.to), copy.by_log(&names.checkpoints));
    let mut forward = vec![format!("CREATE TABLE {to} LIKE {}", table.sql())];
    forward.extend(copy.form.iter().cloned().chain([spec.create_checkpoints(), spec.call(Task::Start)]));
    let mut index = None;
    if !deferred_indexes.is_empty() {
        let drop = spec.call(Task::DropIndexes(deferred_indexes.clone()));
        let build = spec.call(Task::BuildIndexes(deferred_indexes));
        forward.push(drop.clone());
        let draft = step(format!("index the copy of {table}"), Phase::Validate, build, drop)
            .goes_through(table.rows)
            .why("The non-unique indexes are built after the rows are copied, which is faster. No client uses the copy yet.");
        index = Some(draft.unmerged());
    }
    let revert = vec![format!("DROP TABLE {}", quote(&names.checkpoints)), format!("DROP TABLE {to}")];
    let mut make = step(format!("make a copy of {table}"), Phase::Expand, forward, revert)
        .role(Role::TableCopy)
        .why("An empty copy of the table gets the new definition. The agent records the binary log position.");
    make.add_targets(std::slice::from_ref(&table.name));

    // A row that collides with an outdated one has changed too, so the log brings it.
    let fill = copy.filled(format!("ON DUPLICATE KEY UPDATE {to}.{0} = {to}.{0}", quote(&copy.key[0])));
    let compare = step(format!("compare {table} with its copy"), Phase::Validate, spec.call(Task::Compare), None)
        .reverted_by(Action::Nothing)
        .goes_through(table.rows)
        .why("Rows that the binary log shows as changed are copied again, and checksums compare all rows.");
    [make.unmerged(), fill].into_iter().chain(index).chain([compare]).collect()
}

fn swap(rule: &RuleContext<'_>, forth: &Copy<'_>, back: &Copy<'_>, names: &Names, phase: Phase) -> Draft {
    let statements = |copy: &Copy<'_>, retired: &str| {
        let check = KnownObjects::of(rule, copy.from).only_left_by_copy(&copy.from.name, &copy.to);
        vec![
            guard::statement::<Mysql>(&check),
            copy.by_log(&names.checkpoints).call(Task::Swap { retired: retired.to_owned() }),
        ]
    };
    let name = format!("swap {} with its copy", forth.from);
    let mut swap = step(name, phase, statements(forth, &names.old), statements(back, &names.copy))
        .holds(forth.from, EXCLUSIVE)
        .why("The last rows are copied under a short lock. A rollback brings the old table up to date in the same way.");
    swap.step.needs_approval = false;
    swap.unmerged()
}

fn drop_old(table: &str, names: &Names) -> Draft {
    let drop = format!("DROP TABLE {}, {}", quote(&names.old), quote(&names.checkpoints));
    let mut draft = step(format!("drop the original of {table}"), Phase::Contract, drop, None)
        .why("The old table was kept for a rollback.")
        .finishes(Finish::RetiredTable);
    draft.step.is_point_of_no_return = true;
    draft.housekeeping().unmerged()
}
