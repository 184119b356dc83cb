//! A view whose new definition lacks a column that the old release may read. It is replaced only after that release has left.

use crate::catalog::Catalog;
use crate::draft::{Draft, Role};
use crate::name;
use lockstep_core::Engine;
use lockstep_core::step::{ClientRequirement, Phase};
use lockstep_sql::token::{Reader, tokens};
use std::collections::{BTreeMap, BTreeSet};

/// The views that the old release knows.
pub(super) struct OldViews {
    engine: Engine,
    definitions: BTreeMap<String, String>,
}

/// A view loses columns.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Narrowing {
    /// True: it gains others, or reads another table, so the new release cannot start without it.
    is_needed: bool,
}

impl OldViews {
    pub(super) fn of(engine: Engine, catalog: &Catalog) -> Self {
        let views = catalog.objects("view").map(|(name, definition)| (name.clone(), definition.clone()));
        Self { engine, definitions: views.collect() }
    }

    /// `None` unless the step gives one of these views a definition without one of its columns. `after` is the catalog after the change.
    pub(super) fn narrowing(&self, draft: &Draft, after: &Catalog) -> Option<Narrowing> {
        let view = draft.made().filter(|made| made.kind == "view")?;
        let (_, old) = self.definitions.iter().find(|(known, _)| name::is_same(self.engine, known, &view.name))?;
        let new = draft.view_definition.as_ref()?;
        let reads = |definition: &str, table: &str| name::has_word(definition, name::bare(table));
        let has_other_source = after.schema.tables.keys().any(|table| reads(new, table) && !reads(old, table));
        let (old, new) = (columns(self.engine, old, after)?, columns(self.engine, new, after)?);
        (!old.is_subset(&new)).then(|| Narrowing { is_needed: has_other_source || !new.is_subset(&old) })
    }
}

impl Narrowing {
    /// Moves a step behind the old release's leaving.
    pub(super) fn postpone(self, draft: &mut Draft) {
        // The new release never waits for a Contract step.
        draft.step.phase = if self.is_needed { Phase::Validate } else { Phase::Contract };
        draft.step.requires = ClientRequirement::Understands;
        draft.step.can_follow_release = !self.is_needed;
        draft.step.needs_approval = true;
        draft.approves.clear();
        draft.role = Some(Role::Narrowing);
        "a view loses a column".clone_into(&mut draft.step.approval_reason);
        "The view loses a column that older releases may read, so this step runs after they have left."
            .clone_into(&mut draft.why);
    }
}

/// The names of a view's columns, in lower case, from its CREATE VIEW or its query. `None` if the server would make one up.
fn columns(engine: Engine, definition: &str, catalog: &Catalog) -> Option<BTreeSet<String>> {
    let tokens = tokens(engine, definition);
    let mut reader = Reader::new(&tokens);
    if reader.is_word("create") {
        let head = reader.take_until(&["as"]);
        let mut listed =
            Reader::new(&head.rest[head.rest.iter().position(|token| token.is_symbol("(")).unwrap_or(0)..]);
        if let Some(list) = listed.group().filter(|list| !list.rest.iter().any(|token| token.is_symbol("="))) {
            return list.items().into_iter().map(|mut item| Some(item.name()?.to_lowercase())).collect();
        }
    }
    reader.skip_past("select").then_some(())?;
    let list = reader.take_until(&["from", "union", "where"]);

    let mut columns = BTreeSet::new();
    for item in list.items() {
        let last = item.rest.iter().rfind(|token| !token.is_symbol(";"))?;
        if last.is_symbol("*") {
            let is_read = |table: &str| reader.rest.iter().any(|token| token.names(name::bare(table)));
            let mut read = catalog.schema.tables.iter().filter(|(table, _)| is_read(table)).peekable();
            read.peek()?;
            columns.extend(read.flat_map(|(_, table)| &table.columns).map(|column| column.name.to_lowercase()));
        } else {
            columns.insert(Some(last).filter(|last| last.is_name())?.value.to_lowercase());
        }
    }
    Some(columns)
}
