//! Takes a name away from clients, by a drop or a rename. What is dropped is hidden first, so that a forgotten client fails while a
//! rollback can still bring everything back.

use crate::draft::{Draft, Drafts, Role, Sql, switch};
use crate::rules::dialect::Dialect;
use crate::rules::rule::{RuleContext, TableInfo, on};
use crate::rules::strategy::guard;
use crate::rules::strategy::unknown_objects::{self, KnownObjects};
use crate::wording::{Hazard, constraint, hazard};
use lockstep_core::schema::ConstraintKind;
use lockstep_core::step::{Assertion, Phase};
use lockstep_sql::token::plain_words;
use std::fmt::Display;

/// Clients stop using something.
pub(crate) fn do_without(what: impl Display) -> Draft {
    switch(Phase::SwitchReads, format!("wait until no client uses {what}"))
}

/// Takes a column or table out of applications' sight.
pub(crate) fn hiding<D: Dialect>(
    found: &TableInfo<D>,
    what: impl Display,
    hide: impl Sql,
    show: impl Sql,
) -> Draft {
    let step = found.ddl(format!("hide {what}"), Phase::Contract, hide, show).role(Role::Hiding);
    step.why("A client that still uses the object fails now, while a rollback can still restore it instantly.")
}

/// The drafts for a statement that, as written, would take `name` away at once.
pub(crate) fn of_name<D: Dialect>(found: &TableInfo<D>, name: impl Display, steps: Vec<Draft>) -> Drafts {
    on(found, steps).instead_of(D::DDL_LOCK.on(found)).with_hazard(hazard!(BreaksClients { name }))
}

/// Renames a table that this change made, or a column of it.
pub(crate) fn rename_new<D: Dialect>(
    found: &TableInfo<D>,
    name: impl Display,
    forward: impl Sql,
    revert: impl Sql,
) -> Drafts {
    let step = found.ddl(format!("rename {name}"), Phase::Expand, forward, revert);
    on(found, vec![step.why("The table is new, so no client uses the old name.")])
}

/// What a directive recreates has the name that clients know: it is hidden until the step before is reverted.
fn directed_revert<D>(rule: &RuleContext<'_, D>, hide: &str) -> Option<Vec<String>> {
    Some([rule.statement.directed_revert()?, vec![hide.to_owned()]].concat())
}

/// A table to drop.
pub(crate) struct DropTable<D: Dialect> {
    /// Its name while it is hidden.
    pub(crate) hidden: D::Name,
    /// Renames it to that name.
    pub(crate) hide: String,
    /// Renames it back.
    pub(crate) show: String,
    /// The tables that its foreign keys point at. Dropping it locks them.
    pub(crate) parents: Vec<D::Name>,
    /// Checked before clients are told.
    pub(crate) precondition: Option<Assertion>,
    /// From [`detach`].
    pub(crate) detach: Vec<Draft>,
    pub(crate) hazards: Vec<Hazard>,
}

impl<D: Dialect> DropTable<D> {
    pub(crate) fn plan(self, rule: &mut RuleContext<'_, D>, found: &TableInfo<D>) -> Drafts {
        rule.catalog.drop_table(&found.to_string());
        let drop = |table: &D::Name, phase, revert: Option<Vec<String>>| {
            let step =
                D::ddl(format!("drop {found}"), phase, format!("DROP TABLE {}", D::table_sql(table)), revert);
            step.holds(table, D::DDL_LOCK).holds_all(&self.parents, D::DDL_LOCK)
        };
        if found.is_new {
            let step = drop(&found.name, Phase::Expand, None).why("The table is new, so no client uses it.");
            return on(found, vec![step.drops(&found.to_string()).can_follow_release()]).touching(&self.parents);
        }
        let mut leave = do_without(found);
        leave.require(self.precondition);
        let mut drop = drop(&self.hidden, Phase::Contract, directed_revert(rule, &self.hide)).housekeeping().why(
            "Approve this step when the table has been hidden for long enough: its rows are lost permanently.",
        );
        let mut hide = hiding(found, found, self.hide, self.show);
        guard_table(rule, found, &self.hidden, [&mut hide, &mut drop]);
        let is_lost = drop.step.revert.is_none();
        let steps = [vec![leave], detached_and_hidden(self.detach, hide), vec![drop]].concat();
        let drafts = of_name(found, found, steps).touching(&self.parents).with_hazards(self.hazards);
        with_constraints_named(found, None, drafts)
            .with_hazards(is_lost.then(|| hazard!(RowsLost { table: found })))
    }
}

/// Keeps the steps that hide and drop a table from taking along what the plan does not know. Of an unknown table it knows nothing,
/// and the statement means all of it.
pub(crate) fn guard_table<D: Dialect>(
    rule: &mut RuleContext<'_, D>,
    found: &TableInfo<D>,
    hidden: &D::Name,
    [hide, drop]: [&mut Draft; 2],
) {
    if found.is_known {
        let known = KnownObjects::of(rule, found);
        hide.require([known.only_on_table(&found.name)]);
        guard::protect::<D>(drop, hidden, known.only_on_table(hidden));
    }
    for parent in found.table.parents() {
        let names = unknown_objects::parts(&found.table).chain([found.to_string()]);
        rule.catalog.outgoing.extend(names.map(|name| (parent.to_owned(), name)));
    }
}

/// The same for a column, which is called `hidden` between the two steps.
pub(crate) fn guard_column<D: Dialect>(
    rule: &RuleContext<'_, D>,
    found: &TableInfo<D>,
    [column, hidden]: [&str; 2],
    [hide, drop]: [&mut Draft; 2],
) {
    if !found.is_new {
        let (known, shown) = (KnownObjects::of(rule, found), found.display_name(column));
        guard::protect::<D>(hide, &found.name, known.only_on_column(&shown, column));
        guard::protect::<D>(drop, &found.name, known.only_on_column(&shown, hidden));
    }
}

/// The statements that drop a column.
pub(crate) struct DropColumn {
    /// Its name while it is hidden.
    pub(crate) hidden: String,
    /// Renames it to its hidden name.
    pub(crate) hide: String,
    /// Renames it back.
    pub(crate) show: String,
    pub(crate) drop: Vec<String>,
    /// Adds it again, hidden and without values; `None` where more than its values goes with it.
    pub(crate) add_again: Option<String>,
}

impl DropColumn {
    /// The step that hides the column, and the one that drops it.
    pub(crate) fn steps<D: Dialect>(
        self,
        rule: &RuleContext<'_, D>,
        found: &TableInfo<D>,
        column: &str,
    ) -> [Draft; 2] {
        let shown = found.display_name(column);
        // What the same change made has no values that anybody misses.
        let again = self.add_again.filter(|_| rule.catalog.is_column_created_here(&found.to_string(), column));
        let revert = directed_revert(rule, &self.hide).or(again.map(Sql::statements));
        let mut hide = hiding(found, &shown, self.hide, self.show);
        let mut drop =
            found.ddl(format!("drop {shown}"), Phase::Contract, self.drop, revert).unmerged().housekeeping();
        guard_column(rule, found, [column, &self.hidden], [&mut hide, &mut drop]);
        let why = "Approve this step when the column has been hidden for long enough: \
            its values are lost permanently.";
        [hide, drop.why(why)]
    }
}

/// Completes the drafts that drop a column.
pub(crate) fn of_column<D: Dialect>(
    rule: &RuleContext<'_, D>,
    found: &TableInfo<D>,
    column: &str,
    mut drafts: Drafts,
) -> Drafts {
    let is_own = rule.catalog.is_column_created_here(&found.to_string(), column);
    drafts.steps.iter_mut().for_each(|draft| draft.is_of_own = is_own);
    let is_lost = drafts.steps.iter().any(|draft| draft.step.revert.is_none());
    with_constraints_named(found, Some(column), drafts)
        .with_hazards(is_lost.then(|| hazard!(ValuesLost { column: found.display_name(column) })))
        .of_columns(&[column])
}

/// The constraints and unique indexes of a column, or the foreign keys of a table (`None`). Hidden with it, they would still reject
/// writes and delete rows.
fn in_force<D: Dialect>(found: &TableInfo<D>, column: Option<&str>) -> Vec<String> {
    let is_on_it = |definition: &str| {
        column.is_some_and(|column| plain_words(D::ENGINE, definition).contains(&column.to_lowercase()))
    };
    let constraints = found.table.constraints.iter().filter(|(_, known)| match (column, known.kind) {
        (None, kind) => kind == ConstraintKind::ForeignKey,
        (Some(_), ConstraintKind::PrimaryKey) => false,
        (Some(column), ConstraintKind::ForeignKey) => known.columns.iter().any(|own| D::same(own, column)),
        (Some(_), _) => is_on_it(&known.definition),
    });
    let indexes = found.table.indexes.iter().filter(|(_, index)| index.unique && is_on_it(&index.definition));
    let names = constraints.map(|(name, _)| name).chain(indexes.map(|(name, _)| name));
    names.filter(|_| !found.is_new).cloned().collect()
}

/// The steps that drop what is [`in_force`], as far as `drop` has one for a name. `found` is without those afterwards.
pub(crate) fn detach<D: Dialect>(
    rule: &RuleContext<'_, D>,
    found: &mut TableInfo<D>,
    column: Option<&str>,
    drop: impl Fn(&TableInfo<D>, &str) -> Option<Draft>,
) -> Vec<Draft> {
    let mut steps = Vec::new();
    // A revert directive recreates them itself.
    for name in in_force(found, column).iter().filter(|_| rule.statement.reverts().is_empty()) {
        let Some(mut draft) = drop(found, name) else { continue };
        let kind = if found.table.constraints.remove(name).is_some() { "constraint" } else { "index" };
        found.table.indexes.remove(name);
        (draft.step.name, draft.effect) = (format!("drop {kind} {name} of {found}"), None);
        let why = "A hidden object must not reject writes or delete rows. Before a rollback, \
            fix rows that violate the constraint.";
        steps.push(draft.in_contract().role(Role::Hiding).unmerged().why(why));
    }
    steps
}

/// One approval covers these steps.
pub(crate) fn detached_and_hidden(mut steps: Vec<Draft>, hide: Draft) -> Vec<Draft> {
    steps.push(hide);
    steps.iter_mut().enumerate().for_each(|(position, draft)| draft.step.needs_approval = position == 0);
    steps
}

/// Names what stays [`in_force`]. Then the drop is no housekeeping: the change is not complete before it.
pub(crate) fn with_constraints_named<D: Dialect>(
    found: &TableInfo<D>,
    column: Option<&str>,
    mut drafts: Drafts,
) -> Drafts {
    for name in in_force(found, column) {
        let label = found.table.constraints.get(&name).map(|known| constraint::label(D::ENGINE, &name, known));
        drafts.warn(hazard!(ActsWhileHidden { name: label.unwrap_or(name), table: found }));
        drafts.steps.iter_mut().for_each(|draft| draft.step.is_housekeeping = false);
    }
    drafts
}
