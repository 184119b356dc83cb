//! ALTER TABLE: clause by clause, each as safe steps of its own.

use crate::catalog::Known;
use crate::catalog::table::Options;
use crate::draft::{Begins, Draft, Drafts, assertion, one_by_one};
use crate::fold::mysql::column::in_catalog;
use crate::fold::mysql::{alter_table, clause, names, refused, schema};
use crate::rules::mysql::column::redefinition::{Redefinition, forbid_null_in_primary_key};
use crate::rules::mysql::column::{
    add_column, change_column, conversion, defaults, drop_column, rename_column, types,
};
use crate::rules::mysql::dialect::{RuleContext, TableInfo, renaming};
use crate::rules::mysql::table::one_copy::{self, Copying};
use crate::rules::mysql::table::{charset, rebuild, rename_table, table_option, vector_index};
use crate::rules::mysql::{constraint, index, revert_clause};
use crate::rules::rule::{Planned, nothing, on};
use crate::script::Directive;
use crate::wording::{Hazard, Notice, Refused, hazard, notice, refusal};
use lockstep_core::schema::{ConstraintKind, Table};
use lockstep_core::step::{Action, Phase};
use lockstep_sql::mysql::clause::{Clause, adds};
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::mysql::key::{Key, KeyKind};
use lockstep_sql::mysql::table::AlterTable;
use lockstep_sql::mysql::table_option::OptionKind;
use lockstep_sql::mysql::text::{includes, same};

/// Storage engines that copy a table under a lock for a new or dropped column, and for a new index.
const LOCKING_ENGINES: [&str; 3] = ["MyISAM", "Aria", "MEMORY"];

pub(crate) fn plan(rule: &mut RuleContext<'_>, alter: AlterTable) -> Planned {
    let AlterTable { ref name, if_exists, ignores_errors, mut clauses } = alter;
    if if_exists && rule.lacks_table(name) {
        return Ok(nothing(name, notice!(Absent { kind: "table", name })));
    }
    let found = rule.assumed(name.clone());
    forbid_null_in_primary_key(&found.table, &mut clauses);

    // Alone, it is the usual way to rebuild a table.
    if let [Clause::Option(option)] = &clauses[..]
        && option.kind == OptionKind::Engine
        && found.is_known
        && [option.unquoted(), Options::of(&found.table).engine.unwrap_or("InnoDB")]
            .iter()
            .all(|engine| same(engine, "InnoDB"))
    {
        clauses = vec![Clause::Force];
    }

    let skipped_change = |clause: &Clause| match clause {
        Clause::Change { .. } if found.is_known => names::skipped(name, &found.table, clause),
        _ => None,
    };
    let notices = Vec::from_iter(clauses.iter().filter_map(skipped_change));
    clauses.retain(|clause| skipped_change(clause).is_none());
    if clauses.is_empty() && !notices.is_empty() {
        return Ok(Drafts { notices, ..on(name, Vec::new()) });
    }
    let is_seen = |new: &NewColumn| !found.is_new && !new.invisible && found.column(&new.name).is_err();
    let widens = clauses.iter().any(|clause| matches!(clause, Clause::AddColumn { new, .. } if is_seen(new)));
    let mut hazards = Vec::from_iter(widens.then(|| hazard!(MoreColumns { table: name })));
    hazards.extend((ignores_errors && !found.is_new).then(|| hazard!(IgnoreLeftOut { table: name })));
    let rules = Vec::from_iter(
        clauses.iter().filter(|_| !found.is_new).filter_map(|clause| new_rule(rule, &found, clause)),
    );
    let mut drafts = by_state(rule, name, clauses)?.with_hazards(hazards);
    for (hazard, columns) in rules {
        drafts = drafts.with_new_rule(hazard, &found, columns);
    }
    drafts.notices.extend(notices);
    Ok(drafts)
}

/// Which writes a clause rejects that the table takes now, and the columns if it is a key.
fn new_rule(rule: &RuleContext<'_>, found: &TableInfo, clause: &Clause) -> Option<(Hazard, Vec<String>)> {
    let broken = |name: &str, kind: &str| {
        hazard!(ViolationsFail { name: if name.is_empty() { format!("the new {kind}") } else { name.to_owned() } })
    };
    let duplicates = |columns: &[String]| {
        let implies = |old: &Vec<String>| !old.is_empty() && old.iter().all(|column| includes(columns, column));
        let key = if columns.is_empty() {
            format!("a new key of {found}")
        } else {
            format!("{found} ({})", columns.join(", "))
        };
        (!schema::unique_columns(&found.table).iter().any(implies))
            .then(|| (hazard!(DuplicatesFail { key }), columns.to_vec()))
    };
    match clause {
        Clause::AddKey(key) if matches!(key.kind, KeyKind::Unique | KeyKind::Primary) => {
            duplicates(&if key.is_of_whole_columns() { key.columns() } else { Vec::new() })
        }
        Clause::Change { from, new, .. } if new.unique || new.primary => duplicates(std::slice::from_ref(from)),
        Clause::Change { from, new, .. } => {
            let made = in_catalog(new, rule.target.engine, Options::of(&found.table).collation);
            Some((broken(&conversion::new_condition(found.column(from).ok()?, &made)?, ""), Vec::new()))
        }
        Clause::AddForeignKey(key) => Some((broken(&key.name, "foreign key"), key.columns.clone())),
        Clause::AddCheck { name, is_enforced: true, .. } => Some((broken(name, "check"), Vec::new())),
        _ => None,
    }
}

/// The way depends on whether the table is unknown, new, empty or in use.
fn by_state(rule: &mut RuleContext<'_>, name: &str, clauses: Vec<Clause>) -> Planned {
    if clauses.is_empty() {
        return Ok(nothing(name, Notice::ChangesNothing));
    }
    if rule.catalog.table(name) == Known::Unknown && clauses.iter().all(needs_no_facts) {
        return on_unknown(rule, name, clauses);
    }
    let found = rule.found(name)?;
    if found.is_new {
        return at_once(rule, &found, &clauses);
    }
    let clauses = match rule.statement.is_of_upgrade() {
        true => Vec::from_iter(clauses.into_iter().flat_map(|clause| defaults::apart(&found, clause))),
        false => clauses,
    };
    let keeps_primary_key =
        schema::primary_key(&found.table).is_some() && !clauses.contains(&Clause::DropPrimaryKey);
    for clause in &clauses {
        if let Clause::Change { from, new, .. } = clause {
            if new.primary && keeps_primary_key {
                return Err(refusal!(HasPrimaryKey { table: found }));
            }
            change_column::refuse_forgotten(&Redefinition::of(rule, &found, found.column(from)?, new))?;
        }
    }
    let is_empty = found.is_empty_here() && clauses.iter().all(asks_nothing_of_clients);
    if !is_empty || rule.statement.says(&Directive::Copy) {
        return one_copy::plan(rule, &found, |rule, copying| in_use(rule, name, clauses.clone(), copying));
    }
    let before = rule.catalog.clone();
    match in_use(rule, name, clauses.clone(), Copying::None) {
        Err(_) => *rule.catalog = before,
        planned => return planned,
    }
    // What would copy the table does it in no time where there are no rows. Other nodes may have some: they are asked.
    let mut drafts = at_once(rule, &found, &clauses)?;
    let why = "The statement rewrites the whole table, so it runs only where the table is empty.";
    let no_rows = assertion(format!("table {found} is empty"), format!("SELECT * FROM {} LIMIT 1", found.sql()));
    let guarded = |step: Draft| step.with_precondition(no_rows.clone()).why(why).unmerged();
    drafts.steps = drafts.steps.into_iter().map(guarded).collect();
    Ok(drafts.with_hazards(
        clauses
            .iter()
            .filter(|_| rule.statement.is_of_upgrade())
            .filter_map(|clause| effect_on_writes(&found, clause)),
    ))
}

/// A table that is empty today can still be written by the running release. New constraints have their hazards from [`new_rule`].
fn effect_on_writes(found: &TableInfo, clause: &Clause) -> Option<Hazard> {
    let required = match clause {
        Clause::DropPrimaryKey => return Some(hazard!(UpsertDuplicates { name: "the old key" })),
        Clause::AddKey(key) if key.kind == KeyKind::Primary => key.columns(),
        Clause::Change { from, new, .. } if new.not_null => vec![from.clone()],
        _ => return None,
    };
    let optional =
        Vec::from_iter(required.into_iter().filter(|name| found.column(name).is_ok_and(|old| old.nullable)));
    (!optional.is_empty())
        .then(|| hazard!(ViolationsFail { name: format!("NOT NULL of {found} ({})", optional.join(", ")) }))
}

/// True for clauses after which clients can go on as before, were it not for the time that the server takes.
fn asks_nothing_of_clients(clause: &Clause) -> bool {
    match clause {
        Clause::AddColumn { new, .. } => !new.not_null || new.default.is_some() || new.auto_increment,
        Clause::Change { from, new, .. } => same(from, &new.name),
        Clause::AddKey(_) | Clause::AddForeignKey(_) | Clause::AddCheck { .. } => true,
        Clause::DropPrimaryKey | Clause::Convert(_) | Clause::Option(_) | Clause::Default { .. } => true,
        _ => false,
    }
}

/// True for what can be planned for a table of which nothing is known: it is taken to be large and in use.
fn needs_no_facts(clause: &Clause) -> bool {
    match clause {
        Clause::AddColumn { new, .. } => new.references.is_none(),
        Clause::AddKey(key) => key.kind != KeyKind::Primary && !key.name.is_empty(),
        Clause::AddForeignKey(key) => !key.name.is_empty(),
        _ => false,
    }
}

/// Plans for a table of which nothing is known, and leaves it unknown.
fn on_unknown(rule: &mut RuleContext<'_>, name: &str, clauses: Vec<Clause>) -> Planned {
    let mut table = Table::default();
    // Keys name columns that are there: whether they are, the server knows.
    let named = clauses.iter().flat_map(|clause| match clause {
        Clause::AddKey(key) => key.columns(),
        Clause::AddForeignKey(key) => key.columns.clone(),
        _ => Vec::new(),
    });
    for column in named.filter(|column| !adds(&clauses, column)) {
        table.columns.push(in_catalog(
            &NewColumn { name: column, ..NewColumn::default() },
            rule.target.engine,
            None,
        ));
    }
    rule.catalog.schema.tables.insert(name.to_owned(), table);
    let planned = in_use(rule, name, clauses, Copying::None);
    rule.catalog.schema.tables.remove(name);
    planned
}

/// Nobody uses the table: the statement is run just so.
fn at_once(rule: &mut RuleContext<'_>, found: &TableInfo, clauses: &[Clause]) -> Planned {
    let (target, mut now, mut undone) = (rule.target, found.clone(), Vec::new());
    for clause in clauses {
        // Each clause is reverted by itself, so each must fit the table that the earlier ones have left.
        names::check_columns(&found.name, &now.table, clause)?;
        let reverts = revert_clause::clause(target, &found.name, &now.table, clause).into_iter().flatten();
        undone.splice(0..0, reverts.map(|clause| format!("ALTER TABLE {} {clause}", found.sql())));
        clause::apply(target, &found.name, &mut now.table, clause);
    }
    alter_table::change(target, rule.catalog, &found.name, clauses);
    let mut touches = vec![found.name.clone()];
    for clause in clauses {
        if let Clause::RenameTable { to } = clause {
            rename_table::one(rule, &found.name, to)?;
            undone.insert(0, renaming(to, &found.name));
            touches.push(to.clone());
        }
    }
    let revert = if undone.is_empty() { Action::Nothing } else { one_by_one(undone) };
    let step = found.ddl(format!("alter {found}"), Phase::Expand, rule.statement.sql.clone(), None);
    let step = step.reverted_by(revert).why("The table is new, so no client is blocked.");
    Ok(Drafts { touches, ..on(found, vec![step]) })
}

/// The order in which nothing is missing when its turn comes. What is dropped for good comes last, when nothing depends on it.
pub(crate) fn pass(clause: &Clause, all: &[Clause]) -> u8 {
    let converts = || all.iter().any(|other| matches!(other, Clause::Convert(_)));
    match clause {
        Clause::DropColumn { name, .. } if adds(all, name) => 0,
        Clause::DropForeignKey { .. } | Clause::DropConstraint { .. } => 0,
        // The columns that the statement defines get the table's new default. A collation says more than its character set.
        Clause::Option(option) if option.kind == OptionKind::Charset && !converts() => 1,
        Clause::Option(option) if option.kind == OptionKind::Collation && !converts() => 2,
        Clause::AddColumn { .. } => 3,
        Clause::Change { .. } | Clause::RenameColumn { .. } | Clause::Default { .. } => 4,
        Clause::AddKey(_) | Clause::DropPrimaryKey => 5,
        Clause::DropIndex { .. } | Clause::RenameIndex { .. } => 6,
        Clause::AddForeignKey(_) | Clause::AddCheck { .. } => 7,
        Clause::DropColumn { .. } => 9,
        Clause::RenameTable { .. } => 10,
        _ => 8,
    }
}

/// Plans each clause in place, or as a part of one copy of the table.
fn in_use(rule: &mut RuleContext<'_>, name: &str, mut clauses: Vec<Clause>, copying: Copying) -> Planned {
    let found = rule.found(name)?;
    let has_own_ways = vector_index::of(&found).is_some() || has_locking_engine(&found);
    if copying <= Copying::Unavoidable
        && !has_own_ways
        && let Some(drafts) = change_column::widened_together(rule, &found, &clauses)
    {
        return Ok(drafts);
    }
    let mut all = Drafts::default();
    while let Some(key) = take_redefined(&mut clauses) {
        let found = rule.found(name)?;
        vector_index::refuse(&found)?;
        all.append(index::replaced(rule, &found, &key)?);
    }
    let has_new_key = |clause: &Clause| matches!(clause, Clause::AddKey(key) if key.kind == KeyKind::Primary);
    let is_key_replaced = clauses.contains(&Clause::DropPrimaryKey) && clauses.iter().any(has_new_key);
    clauses.retain(|clause| !is_key_replaced || *clause != Clause::DropPrimaryKey);
    let mut order: Vec<&Clause> = clauses.iter().collect();
    // An index is dropped only when the copy with its replacement is in use.
    let follows_copy = |clause: &Clause| {
        let is_for_copy = matches!(
            clause,
            Clause::Convert(_)
                | Clause::Force
                | Clause::Option(_)
                | Clause::AddCheck { .. }
                | Clause::Repartition { .. }
        );
        copying >= Copying::Heavy && !is_for_copy && pass(clause, &clauses) > pass(&Clause::DropPrimaryKey, &[])
    };
    // A column with AUTO_INCREMENT must never be without a key that begins with it.
    order.sort_by_key(|clause| {
        (follows_copy(clause), pass(clause, &clauses), is_key_replaced && has_new_key(clause))
    });
    let (mut copied, mut cause) = (Vec::new(), None);
    // New columns keep their order: once one has to wait for other steps, so do those after it.
    let returns = |clause: &Clause| matches!(clause, Clause::DropColumn { name, .. } if adds(&clauses, name));
    let mut is_beside = !clauses.iter().any(returns);
    for clause in order {
        if follows_copy(clause) && !copied.is_empty() {
            all.append(by_copy(rule, name, &std::mem::take(&mut copied), cause.take())?);
        }
        let at = all.steps.len();
        let found = rule.found(name)?;
        let in_place = one(rule, &found, clause, is_key_replaced)
            .and_then(|drafts| refuse_locking_engine(&found, clause, drafts))
            .and_then(|drafts| vector_index::check(rule, &found, clause, drafts));
        let is_copied = match &in_place {
            Ok(drafts) => copying.prefers(&found, clause, drafts),
            Err(_) => copying != Copying::None && rebuild::can(&found, &copied, clause),
        };
        if is_copied && !has_backfill(rule, clause) {
            *rule.table_mut(name) = found.table;
            copied.push(clause.clone());
            cause = cause.or(in_place.err());
        } else {
            all.append(in_place?);
        }
        if let Clause::AddColumn { new, .. } = clause
            && let Some(begins) = all.steps.get_mut(at).and_then(|first| first.begins.as_mut())
        {
            let is_computed =
                new.generated.is_some() || new.check.is_some() || rule.backfill_of(&new.name).is_some();
            is_beside &= *begins == Begins::Beside || (!is_computed && types::is_stable(new.default.as_deref()));
            *begins = if is_beside { Begins::Beside } else { Begins::After };
        }
    }
    if !copied.is_empty() {
        all.append(by_copy(rule, name, &copied, cause)?);
    }
    Ok(all)
}

fn has_locking_engine(found: &TableInfo) -> bool {
    Options::of(&found.table).engine.is_some_and(|engine| LOCKING_ENGINES.iter().any(|known| same(engine, known)))
}

fn refuse_locking_engine(found: &TableInfo, clause: &Clause, in_place: Drafts) -> Planned {
    let rebuilds = in_place.has_backfill()
        || matches!(
            clause,
            Clause::AddColumn { .. } | Clause::DropColumn { .. } | Clause::AddKey(_) | Clause::Force
        );
    if rebuilds && !in_place.steps.is_empty() && has_locking_engine(found) {
        return Err(refusal!(CopyOfOtherEngine { name: found.name }));
    }
    Ok(in_place)
}

/// The first step names the `cause` that rules out a change in place.
fn by_copy(rule: &mut RuleContext<'_>, name: &str, clauses: &[Clause], cause: Option<Refused>) -> Planned {
    let mut drafts = rebuild::plan(rule, &rule.found(name)?, clauses)?;
    if let (Some(first), Some([cause, _])) = (drafts.steps.first_mut(), cause.map(|cause| cause.sentences())) {
        first.why = format!("The table is not altered in place, because {cause}. {}", first.why);
    }
    Ok(drafts)
}

/// True for a column that a directive fills. A copy of the table would leave it empty.
fn has_backfill(rule: &RuleContext<'_>, clause: &Clause) -> bool {
    matches!(clause, Clause::AddColumn { new, .. } if rule.backfill_of(&new.name).is_some())
}

/// Takes out a key that is dropped and added under the same name: the two are exchanged at once.
fn take_redefined(clauses: &mut Vec<Clause>) -> Option<Key> {
    let (at, key) = clauses.iter().enumerate().find_map(|(at, clause)| {
        let Clause::DropIndex { name, .. } = clause else { return None };
        clauses.iter().find_map(|other| match other {
            Clause::AddKey(key) if same(&key.name, name) => Some((at, key.clone())),
            _ => None,
        })
    })?;
    clauses.remove(at);
    clauses.retain(|clause| *clause != Clause::AddKey(key.clone()));
    Some(key)
}

fn one(rule: &mut RuleContext<'_>, found: &TableInfo, clause: &Clause, is_key_replaced: bool) -> Planned {
    if let Some(skipped) = names::skipped(&found.name, &found.table, clause) {
        return Ok(nothing(found, skipped));
    }
    names::check_columns(&found.name, &found.table, clause)?;
    match clause {
        Clause::AddColumn { new, .. } => add_column::plan(rule, found, new),
        Clause::AddKey(key) if key.kind == KeyKind::Primary => {
            index::add_primary(rule, found, key, is_key_replaced)
        }
        Clause::AddKey(key) => index::add(rule, found, key),
        Clause::AddForeignKey(key) => constraint::add_foreign_key(rule, found, key),
        Clause::AddCheck { .. } if rule.is_mysql() => Err(refusal!(CheckCopies { table: found })),
        Clause::AddCheck { .. } => Err(refusal!(TableCheckCopies { table: found })),
        Clause::DropColumn { name, .. } => drop_column::plan(rule, found, name),
        Clause::DropIndex { name, .. } => index::drop_of(rule, found, name),
        Clause::DropPrimaryKey => Err(refusal!(DropPrimaryKeyAlone { table: found })),
        Clause::DropForeignKey { name, .. } | Clause::DropConstraint { name, .. } => {
            let is_any = matches!(clause, Clause::DropConstraint { .. });
            match schema::constraint(&found.table, name) {
                Some(known) if is_any || known.1.kind == ConstraintKind::ForeignKey => {
                    constraint::drop_known(rule, found, known)
                }
                None if is_any && schema::index(&found.table, name).is_some() => index::drop_of(rule, found, name),
                _ => Err(refusal!(NoConstraint { table: found, name })),
            }
        }
        Clause::Change { from, new, .. } => change_column::plan(rule, found, from, new),
        Clause::RenameColumn { from, to } => rename_column::plan(rule, found, from, to),
        Clause::RenameIndex { from, to } => index::rename(rule, found, from, to),
        Clause::RenameTable { to } => rename_table::one(rule, &found.name, to),
        Clause::Default { column, value } => change_column::default(rule, found, column, value.as_deref()),
        Clause::Visibility { column, is_visible } => change_column::visibility(rule, found, column, *is_visible),
        Clause::Convert(collation) => charset::convert(rule, found, collation),
        Clause::Option(option) => table_option::plan(rule, found, option),
        Clause::Partition(clause) | Clause::Repartition { clause, .. } => table_option::partition(found, clause),
        Clause::Force => table_option::rebuilt(rule, found),
        Clause::Unsupported(clause) => Err(refused::clause(clause)),
    }
}
