//! Has each statement planned by its engine's rules, and joins those that only make sense together.

use super::interim_defaults::InterimDefaults;
use super::narrowed_view::OldViews;
use super::own_objects::NamesInUse;
use super::{
    Target, compatible, data_hazards, either_check, ended_access, moment, new_keys, parent_keys, precision,
    recreate_table, replace_index, replace_object, retention,
};
use crate::catalog::Catalog;
use crate::draft::{Draft, Drafted, Drafts};
use crate::journal::{DataStatement, Journals};
use crate::lost_writes::{self, Copies, Names};
use crate::name;
use crate::rules;
use crate::script::{Directive, Line, ScriptStatement};
use crate::tenant_schemas::{self, Boundary};
use crate::wording::{Refused, hazard};
use lockstep_core::Engine;
use lockstep_core::schema::Table;
use lockstep_core::step::Phase;
use lockstep_sql::token::plain_words;

/// Refusals that are reported at once.
const REFUSALS_MAX: usize = 20;

/// The statements that cannot be planned.
pub(crate) struct Refusals {
    pub(super) first: Box<(Line, Refused)>,
    pub(super) others: Vec<(Line, Refused)>,
}

impl From<(Line, Refused)> for Refusals {
    fn from(first: (Line, Refused)) -> Self {
        Self { first: Box::new(first), others: Vec::new() }
    }
}

/// Drafts each statement. `after_each` gets the statements that a rule took together, their drafts, and the catalog after them.
/// Afterwards the catalog treats what the statements created as in use.
pub(super) fn draft<'a>(
    target: Target,
    statements: &'a [ScriptStatement],
    catalog: &mut Catalog,
    mut after_each: impl FnMut(&[ScriptStatement], &Drafts, &Catalog),
) -> Result<Drafted<'a>, Refusals> {
    let mut drafted = Vec::with_capacity(statements.len());
    let mut names = names(catalog.schema.tables.iter());
    let mut copies = Copies::new(target.engine, catalog);
    let old_views = OldViews::of(target.engine, catalog);
    let names_in_use = NamesInUse::of(target.engine, catalog);
    let is_upgrade = statements.iter().any(ScriptStatement::is_of_upgrade);
    let (before, mut data) = (is_upgrade.then(|| catalog.clone()), Vec::new());
    let mut defaults = before.as_ref().map(|before| InterimDefaults::new(target.engine, before));
    let mut rest = statements;
    while let Some(statement) = rest.first() {
        let boundary = Boundary::of(statement, catalog);
        let (taken, mut drafts) = rules::plan(target, rest, catalog);
        if let Some(boundary) = boundary {
            drafts = drafts.and_then(|drafts| boundary.check(&rest[..taken], &drafts, catalog).map(|()| drafts));
        }
        let is_compatible = rest[..taken].iter().any(|statement| statement.says(&Directive::Compatible));
        let drafts = if is_compatible { drafts.map(compatible::apply) } else { drafts };
        let drafts = drafts.and_then(|drafts| moment::apply(target.engine, &rest[..taken], &data, drafts));
        let mut drafts = drafts.map_err(|refused| Refusals {
            first: Box::new((statement.line.clone(), refused)),
            others: later_refusals(target, &rest[taken.max(1)..], catalog),
        })?;
        if statement.is_of_upgrade() {
            precision::hasten(target.engine, statement, &mut drafts);
        } else {
            drafts.steps.iter_mut().for_each(|draft| draft.widens = None);
        }
        names_in_use.iter().for_each(|names| names.drop_others_at_once(&mut drafts));
        defaults.iter_mut().for_each(|defaults| defaults.follow(drafted.len(), &drafts, catalog));
        after_each(&rest[..taken], &drafts, catalog);
        let now =
            self::names(drafts.touches.iter().filter_map(|table| catalog.schema.tables.get_key_value(table)));
        copies.follow((drafted.len(), &rest[..taken]), [&names, &now], &mut drafts);
        if !is_compatible {
            copies.note_deletes((drafted.len(), &rest[..taken]), catalog);
        }
        copies.note_lost_rows((drafted.len(), &rest[..taken]), catalog, &mut drafts);
        copies.note((drafted.len(), &rest[..taken]), &names, catalog, &mut drafts);
        note_inserts(target.engine, &rest[..taken], &drafts, catalog);
        retention::mark(target.engine, [&names, &now], &mut drafts);
        drafts.makes_names = !now.is_subset(&names);
        for table in &drafts.touches {
            for name in Vec::from_iter(lost_writes::of_table(&names, table).cloned()) {
                names.remove(&name);
            }
        }
        names.extend(now);
        recreate_table::bring_back(&drafted, &mut drafts);
        data_hazards::warn_of_update(target.engine, statement, catalog, &mut drafts);
        data_hazards::spare_revert(target.engine, statement, catalog, &mut drafts);
        data_hazards::trust_fills(&drafted, &mut drafts);
        guard_irreversible_steps(statement, &mut drafts);
        judge_plain_index_drops(target.engine, statement, &mut drafts);
        drafts.extend_scaffolding();
        data.extend(DataStatement::of(target.engine, (drafted.len(), &rest[..taken]), &drafts, (catalog, &data)));
        drafted.push((statement, drafts));
        drafted.extend(rest[1..taken].iter().map(|statement| (statement, Drafts::default())));
        rest = &rest[taken..];
    }
    defaults.into_iter().for_each(|defaults| defaults.warn(&mut drafted));
    let journals = Journals::of(&data, &drafted, [before.as_ref().unwrap_or(catalog), catalog]);
    copies.guard(&mut drafted, catalog, &journals);
    journals.attach(&data, &mut drafted);
    for (_, drafts) in &mut drafted {
        rules::cascade::apply(drafts);
    }
    before.iter().for_each(|before| either_check::keep(target.engine, &mut drafted, [before, catalog]));
    replace_object::join(target.engine, &mut drafted, |draft| old_views.narrowing(draft, catalog))?;
    replace_index::build_first(&mut drafted);
    parent_keys::build_first(&mut drafted);
    ended_access::hasten(&mut drafted, catalog);
    for (statement, drafts) in &mut drafted {
        tenant_schemas::assign_part(statement, drafts, catalog)
            .map_err(|refused| (statement.line.clone(), refused))?;
    }
    new_keys::excuse(target.engine, &mut drafted, catalog);
    catalog.end_change();
    Ok(drafted)
}

/// The refusals after a first one. An object that is missing or in the way may be due to that one, and is not reported.
fn later_refusals(target: Target, mut rest: &[ScriptStatement], catalog: &mut Catalog) -> Vec<(Line, Refused)> {
    let mut refusals = Vec::new();
    while let Some(statement) = rest.first().filter(|_| refusals.len() < REFUSALS_MAX - 1) {
        let (taken, drafts) = rules::plan(target, rest, catalog);
        let refused = drafts.err().filter(|refused| refused.finding().is_none());
        refusals.extend(refused.map(|refused| (statement.line.clone(), refused)));
        rest = &rest[taken.max(1)..];
    }
    refusals
}

/// The names of these tables, and of their columns.
fn names<'a>(tables: impl Iterator<Item = (&'a String, &'a Table)>) -> Names {
    let of_table = |(name, table): (&'a String, &'a Table)| {
        let columns = table.columns.iter().map(|column| column.name.clone());
        columns.chain([String::new()]).map(|column| (name.clone(), column))
    };
    tables.flat_map(of_table).collect()
}

/// A step without a revert needs approval. A Contract step has that anyway, and dropping what the change itself created loses nothing.
fn guard_irreversible_steps(statement: &ScriptStatement, drafts: &mut Drafts) {
    for draft in drafts.steps.iter_mut().filter(|draft| draft.is_of_own) {
        (draft.step.needs_approval, draft.step.is_housekeeping) = (false, false);
    }
    let has_no_way_back = |draft: &&mut Draft| draft.step.blocks_rollback() && draft.step.phase != Phase::Contract;
    let accepted = statement.says(&Directive::Irreversible);
    for draft in drafts.steps.iter_mut().filter(has_no_way_back).filter(|draft| !draft.is_of_own) {
        if accepted {
            drafts.hazards.push(hazard!(IrreversibleAccepted { step: draft.step.name }));
        } else {
            let hazard = hazard!(Irreversible { step: draft.step.name, because: "" });
            draft.await_decision(hazard.clone());
            drafts.hazards.push(hazard);
        }
    }
}

/// On PostgreSQL, the drop of an index that is not unique fails no request. On MariaDB and MySQL, an index hint fails without it.
fn judge_plain_index_drops(engine: Engine, statement: &ScriptStatement, drafts: &mut Drafts) {
    let is_plain = |draft: &Draft| {
        draft.step.revert.is_some() && draft.index.as_ref().is_some_and(|work| work.is_drop && !work.is_unique)
    };
    if !statement.is_of_upgrade() || !drafts.steps.iter().all(is_plain) {
        return;
    }
    for Draft { step, .. } in &mut drafts.steps {
        step.needs_approval &= engine != Engine::Postgres;
        if step.needs_approval {
            "queries that name this index in a hint, such as FORCE INDEX, will fail"
                .clone_into(&mut step.approval_reason);
        }
    }
}

/// Later statements must not count on the size that a table had before these statements added rows to it.
fn note_inserts(engine: Engine, statements: &[ScriptStatement], drafts: &Drafts, catalog: &mut Catalog) {
    for words in statements.iter().map(|statement| plain_words(engine, &statement.sql)) {
        let says = |word: &str| words.iter().any(|said| said == word);
        let is_insert = match words.first().map(String::as_str) {
            Some("insert" | "replace" | "merge") => true,
            Some("with" | "do") => says("insert"),
            _ => false,
        };
        if !is_insert {
            continue;
        }
        let is_written = |table: &String| match words[0].as_str() {
            "insert" | "replace" => drafts.subject() == Some(table),
            _ => says(&name::bare(table).to_lowercase()),
        };
        catalog.sizes.retain(|table, size| {
            size.rows = size.rows.max(is_written(table).into());
            !(is_written(table) && says("select"))
        });
    }
}
