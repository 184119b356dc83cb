//! Triggers of the application, beside what a plan writes.

use crate::catalog::Catalog;
use crate::catalog::trigger::{self, Event, State};
use crate::draft::{Drafts, add_missing, catalog_assertion};
use crate::fold::postgres::lookup::with_descendants;
use crate::name;
use crate::rules::outline::{Outline, TableWrite};
use crate::target::Target;
use crate::wording::hazard;
use lockstep_core::Engine;
use lockstep_core::step::{Action, Assertion, Backfill, RowWrite};
use lockstep_sql::Write;
use lockstep_sql::token::{Reader, tokens};
use std::collections::BTreeSet;

/// The right that keeps PostgreSQL's triggers from firing.
const GRANT: &str = "To prevent that, run `GRANT SET ON PARAMETER session_replication_role TO lockstep` (the agent's \
     role) on every node, and plan again. ";

/// The same before PostgreSQL 15, which has no such right.
const SUPERUSER: &str =
    "To prevent that, make the agent's role a superuser on every node while the change runs, and plan again. ";

/// Keeps the application's triggers from firing for a backfill that only copies values. Asks where that is impossible, and before any
/// other backfill that fires them.
pub(super) fn silence_or_ask(target: Target, catalog: &Catalog, drafts: &mut Drafts) {
    let (mut hazards, mut needs_right) = (Vec::new(), false);
    for draft in &mut drafts.steps {
        let is_forward = assignments(&draft.step.forward).is_some();
        let Some(set) = assignments(&draft.step.forward).or(draft.step.revert.as_ref().and_then(assignments))
        else {
            continue;
        };
        let assigned = Reader::new(&tokens(target.engine, set)).assigned_names();
        let tables = Vec::from_iter(draft.step.targets.iter().flat_map(|table| with_descendants(catalog, table)));
        let triggers = fired_by(catalog, &tables, Event::Update, &assigned);
        if triggers.is_empty() {
            continue;
        }

        let can_silence = draft.only_copies && !fires_for_replicas(catalog, &tables);
        let remedy = match target.engine {
            Engine::Sqlite if can_silence => {
                without_triggers(&mut draft.step.forward);
                continue;
            }
            Engine::Postgres if can_silence && catalog.silences_triggers => {
                draft.require([has_right(target)]);
                needs_right = true;
                continue;
            }
            Engine::Postgres if can_silence && target.version < 15 => SUPERUSER,
            Engine::Postgres if can_silence => GRANT,
            _ => "",
        };
        let fired = Vec::from_iter(triggers.iter().map(|trigger| match draft.only_copies {
            true => hazard!(CopyFiresTrigger { trigger, remedy }),
            false => hazard!(BackfillFiresTrigger { trigger }),
        }));
        if is_forward {
            // Only the first by name: a reason is one line.
            let fire = match triggers.len() - 1 {
                0 => "fires".to_owned(),
                others => format!("and {others} more fire"),
            };
            draft.await_decision(fired[0].clone());
            draft.step.approval_reason = format!("{} {fire} for every backfilled row", triggers[0]);
        }
        add_missing(&mut hazards, fired);
    }
    hazards.into_iter().for_each(|hazard| drafts.warn(hazard));
    if let Some(first) = drafts.steps.first_mut().filter(|_| needs_right) {
        add_missing(&mut first.step.preconditions, [has_right(target)]);
    }
}

/// What follows SET in a backfill.
fn assignments(action: &Action) -> Option<&String> {
    match action {
        Action::Backfill(Backfill { write: RowWrite::Set(set) | RowWrite::Copy(set), .. }) => Some(set),
        _ => None,
    }
}

/// SQLite turns off all triggers or none, and Lockstep copies tables by triggers. So only a backfill that needs it asks for that.
fn without_triggers(action: &mut Action) {
    if let Action::Backfill(Backfill { write, .. }) = action
        && let RowWrite::Set(set) = write
    {
        *write = RowWrite::Copy(std::mem::take(set));
    }
}

fn has_right(target: Target) -> Assertion {
    catalog_assertion("the agent may set session_replication_role", without_right(target))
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
pub(crate) fn fires(definition: &str, event: Event, assigned: &[String]) -> bool {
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
