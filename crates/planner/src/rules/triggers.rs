//! Triggers of the application, beside what a plan writes.

use crate::catalog::Catalog;
use crate::catalog::trigger::{self, Event, State};
use crate::draft::{Drafts, add_missing, catalog_assertion};
use crate::name;
use crate::plan::Target;
use crate::rules::outline::{Outline, TableWrite};
use crate::wording::hazard;
use lockstep_core::Engine;
use lockstep_core::step::{Action, Backfill, RowWrite};
use lockstep_sql::Write;
use lockstep_sql::token::{Reader, tokens};
use std::collections::BTreeSet;

/// Added to messages when rows are only copied: this right keeps the triggers from firing.
const GRANT: &str = "; to avoid that, run `GRANT SET ON PARAMETER session_replication_role TO lockstep` (the agent's \
     role) on every node: then no trigger fires, and approving is harmless";

/// The same before PostgreSQL 15, which has no such right.
const SUPERUSER: &str = "; to avoid that, make the agent's role a superuser on every node while the change runs: then \
     no trigger fires, and approving is harmless";

/// The application's triggers fire for what a backfill writes, though nobody changed a row.
pub(super) fn ask_before(target: Target, catalog: &Catalog, drafts: &mut Drafts) {
    let (mut fired, mut are_silenced) = (Vec::new(), false);
    for draft in &mut drafts.steps {
        let backfill = |action: &Action| match action {
            Action::Backfill(Backfill { write: RowWrite::Set(set), .. }) => Some((set.clone(), false)),
            Action::Backfill(Backfill { write: RowWrite::Copy(set), .. }) => Some((set.clone(), true)),
            _ => None,
        };
        let (forward, revert) = (backfill(&draft.step.forward), draft.step.revert.as_ref().and_then(backfill));
        let Some((set, is_copy)) = forward.clone().or(revert) else { continue };
        let assigned = Reader::new(&tokens(target.engine, &set)).assigned_names();
        let triggers = fired_by(catalog, &draft.step.targets, Event::Update, &assigned);
        let can_silence = is_copy && !fires_for_replicas(catalog, &draft.step.targets);
        if can_silence && catalog.silences_triggers {
            are_silenced |= !triggers.is_empty();
            continue;
        }
        let remedy = match target.version {
            _ if !can_silence => "",
            ..15 => SUPERUSER,
            _ => GRANT,
        };
        if let (Some(_), [first, others @ ..]) = (forward, &triggers[..]) {
            // Only the first by name: a reason is one line.
            let fire =
                if others.is_empty() { "fires".to_owned() } else { format!("and {} more fire", others.len()) };
            draft.await_decision(hazard!(BackfillFiresTrigger { trigger: first, remedy }));
            draft.step.approval_reason = format!("{first} {fire} for every backfilled row{remedy}");
        }
        for trigger in triggers {
            add_missing(&mut fired, [hazard!(BackfillFiresTrigger { trigger, remedy })]);
        }
    }
    fired.into_iter().for_each(|hazard| drafts.warn(hazard));
    if let Some(first) = drafts.steps.first_mut().filter(|_| are_silenced) {
        first.require([catalog_assertion("the agent may set session_replication_role", without_right(target))]);
    }
}

/// The query that finds an agent without the right: the plan was made with the rights of only one.
fn without_right(target: Target) -> String {
    let (right, remedy) = match target.version {
        // Before 15 there is no right to it.
        ..15 => ("", "'make it a superuser while the change runs'"),
        _ => (
            " OR pg_catalog.has_parameter_privilege('session_replication_role', 'SET')",
            "'GRANT SET ON PARAMETER session_replication_role TO ' || pg_catalog.quote_ident(session_user)",
        ),
    };
    format!(
        "SELECT 'triggers would fire: ' || session_user || ' may not set session_replication_role' AS problem, {remedy} AS remedy \
         WHERE NOT (pg_catalog.current_setting('is_superuser') = 'on'{right})"
    )
}

/// True when a trigger fires under `session_replication_role = replica`, which silences the others.
fn fires_for_replicas(catalog: &Catalog, tables: &[String]) -> bool {
    let known = tables.iter().filter_map(|table| catalog.schema.tables.get(table));
    let mut own = known.flat_map(|table| &table.triggers).filter(|(trigger, _)| !name::is_helper(trigger));
    own.any(|(_, definition)| matches!(State::split(definition).1, State::Replica | State::Always))
}

/// Names the triggers that a written INSERT, UPDATE or DELETE fires. The author may intend that, so it needs no approval.
pub(super) fn name_fired(engine: Engine, catalog: &Catalog, outline: &Outline, drafts: &mut Drafts) {
    let steps = drafts.steps.iter().filter(|draft| draft.step.forward != Action::Nothing);
    let locked: BTreeSet<&String> = steps.flat_map(|draft| &draft.step.targets).collect();

    let mut hazards = Vec::new();
    for written in &outline.writes {
        let (event, assigned, done) = match &written.write {
            Write::Insert { .. } => (Event::Insert, &[][..], "inserted"),
            Write::Update { columns } => (Event::Update, &columns[..], "updated"),
            Write::Delete => (Event::Delete, &[][..], "deleted"),
            Write::Truncate => continue,
        };
        let fired = fired_by(catalog, &reached(engine, catalog, written, &locked), event, assigned);
        add_missing(&mut hazards, fired.iter().map(|trigger| hazard!(WriteFiresTrigger { trigger, done })));
    }
    hazards.into_iter().for_each(|hazard| drafts.warn(hazard));
}

/// The tables in use whose rows a write reaches: its own, and those that the steps lock with it, such as its partitions.
fn reached(engine: Engine, catalog: &Catalog, written: &TableWrite, locked: &BTreeSet<&String>) -> Vec<String> {
    if locked.iter().any(|table| written.is_of(engine, table)) {
        let is_heir =
            |table: &str| catalog.schema.tables.get(table).is_some_and(|known| known.parents().next().is_some());
        let tables = locked.iter().filter(|table| written.is_of(engine, table) || is_heir(table));
        return tables.map(ToString::to_string).collect();
    }
    Vec::from_iter((!catalog.is_created_here(&written.table) && !locked.is_empty()).then(|| written.table.clone()))
}

/// `trigger a of b`, for each that fires; PostgreSQL's rules too.
fn fired_by(catalog: &Catalog, tables: &[String], event: Event, assigned: &[String]) -> Vec<String> {
    let of_table = |table: &String| {
        let known = catalog.schema.tables.get(table).into_iter().flat_map(|known| &known.triggers);
        let fired = known.filter(|(_, definition)| fires(definition, event, assigned));
        let is_fired = |(name, definition): &(&String, &String)| {
            name.ends_with(&format!(" of {table}")) && is_rule_for(definition, event)
        };
        let rules = catalog.objects("rule").filter(is_fired).map(|(name, _)| format!("rule {name}"));
        fired.map(|(trigger, _)| format!("trigger {trigger} of {table}")).chain(rules).collect::<Vec<_>>()
    };
    tables.iter().flat_map(of_table).collect()
}

/// True for `CREATE RULE name AS ON event ...`.
fn is_rule_for(definition: &str, event: Event) -> bool {
    let tokens = tokens(Engine::Postgres, definition);
    let mut reader = Reader::new(&tokens);
    reader.skip_past("on") && reader.is_word(event.keyword())
}

/// True when the trigger fires for the event; `assigned` has the columns of an UPDATE. Their case is ignored, which errs on the side of yes.
pub(super) fn fires(definition: &str, event: Event, assigned: &[String]) -> bool {
    trigger::fires(definition, event, |column| {
        assigned.iter().any(|name| name.to_lowercase() == column.to_lowercase())
    })
}

#[cfg(test)]
mod tests {
    use super::{Event, fires};

    /// As PostgreSQL prints a trigger with this head.
    fn trigger(head: &str) -> String {
        format!("CREATE TRIGGER {head} ON public.t FOR EACH ROW EXECUTE FUNCTION f()")
    }

    #[test]
    fn a_backfill_fires_triggers_of_its_column() {
        let is_fired = |definition: &str| fires(definition, Event::Update, &["b".to_owned()]);
        assert!(is_fired(&trigger("a BEFORE UPDATE")));
        assert!(is_fired("create trigger a after insert or update on t for each row execute function f()"));
        assert!(!is_fired(&trigger("on_update AFTER INSERT OR DELETE")));
        assert!(is_fired(&trigger("a BEFORE UPDATE OF b, c")));
        assert!(!is_fired(&trigger("a BEFORE UPDATE OF c")));
        assert!(!is_fired(&(trigger("a BEFORE UPDATE") + " (disabled)")));
        assert!(is_fired("BEFORE UPDATE FOR EACH ROW SET NEW.a = 1"));
        assert!(is_fired("CREATE TRIGGER a UPDATE OF b ON t BEGIN SELECT 1; END"));
    }

    #[test]
    fn a_written_update_fires_triggers_of_all_its_columns() {
        let definition = &trigger("a BEFORE UPDATE OF c");
        assert!(fires(definition, Event::Update, &["b".to_owned(), "c".to_owned()]));
        assert!(!fires(definition, Event::Update, &["b".to_owned()]));
        assert!(!fires(definition, Event::Insert, &[]));
    }
}
