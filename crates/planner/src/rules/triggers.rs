//! Triggers of the application, beside what a plan writes.

use crate::catalog::trigger::{self, Event, State};
use crate::rules::prelude::*;
use lockstep_core::step::Backfill;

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
        let triggers = fired_by(catalog, &draft.step.targets, Event::Update, &set);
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
            draft.step.needs_approval = true;
            draft.step.approval_reason = format!("{first} {fire} for every row that is filled{remedy}");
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
pub(super) fn name_fired(catalog: &Catalog, sql: &str, drafts: &mut Drafts) {
    let words: Vec<String> = name::words_in(sql).into_iter().map(str::to_lowercase).collect();
    let events = Event::ALL.into_iter().zip(["inserted", "updated", "deleted"]);
    // Behind WITH, and for REPLACE, which deletes what it meets.
    let is_verb = |verb: &str| match words.first().map(String::as_str) {
        Some("with") => words.iter().any(|word| word == verb),
        Some("replace") => verb != "update",
        first => first == Some(verb),
    };
    let written = drafts.steps.iter().filter(|draft| draft.step.forward != Action::Nothing);
    let mut tables: Vec<String> = written.flat_map(|draft| draft.step.targets.clone()).collect();
    tables.dedup();
    for (event, done) in events.filter(|(event, _)| is_verb(event.keyword())) {
        let fired = fired_by(catalog, &tables, event, sql);
        fired.iter().for_each(|trigger| drafts.warn(hazard!(WriteFiresTrigger { trigger, done })));
    }
}

/// `trigger a of b`, for each that fires; PostgreSQL's rules too.
fn fired_by(catalog: &Catalog, tables: &[String], event: Event, sets: &str) -> Vec<String> {
    let of_table = |table: &String| {
        let known = catalog.schema.tables.get(table).into_iter().flat_map(|known| &known.triggers);
        let fired = known.filter(|(_, definition)| fires(definition, event, sets));
        let is_fired = |(name, definition): &(&String, &String)| {
            let words = plain_words(Engine::Postgres, definition);
            name.ends_with(&format!(" of {table}"))
                && words.windows(3).any(|near| near == ["on", event.keyword(), "to"])
        };
        let rules = catalog.objects("rule").filter(is_fired).map(|(name, _)| format!("rule {name}"));
        fired.map(|(trigger, _)| format!("trigger {trigger} of {table}")).chain(rules).collect::<Vec<_>>()
    };
    tables.iter().flat_map(of_table).collect()
}

/// True when the trigger fires for the event; `sets` has an UPDATE's assignments.
pub(super) fn fires(definition: &str, event: Event, sets: &str) -> bool {
    trigger::fires(definition, event, |column| is_set(sets, column))
}

/// True when the column stands left of an equals sign: it errs on the side of yes.
fn is_set(sets: &str, column: &str) -> bool {
    let quotes = ['"', '`', '(', ')', ','];
    let left = sets.split('=').rev().skip(1);
    left.filter_map(|text| text.rsplit([' ', '.', ',', '\n']).find(|word| !word.is_empty()))
        .any(|word| word.trim_matches(quotes).to_lowercase() == column.to_lowercase())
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
        let is_fired = |definition: &str| fires(definition, Event::Update, "\"b\" = 1");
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
        assert!(fires(definition, Event::Update, "UPDATE t SET b = 1, c = 2"));
        assert!(fires(definition, Event::Update, "UPDATE t SET \"c\"=b + 1"));
        assert!(!fires(definition, Event::Update, "UPDATE t SET b = c"));
        assert!(!fires(definition, Event::Insert, "INSERT INTO t VALUES (1)"));
    }
}
