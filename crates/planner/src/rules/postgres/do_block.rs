//! DO blocks that only wrap plain statements: these are planned as if they stood in the file. Every other block is [`procedural`].

use crate::draft::Drafts;
use crate::fold::postgres::do_block::{Guard, opened, statements};
use crate::fold::postgres::{self as fold, syntax};
use crate::rules::postgres::constraint::not_null_constraint;
use crate::rules::postgres::dialect::RuleContext;
use crate::rules::postgres::procedural;
use crate::rules::rule::{Planned, nothing_at_all};
use crate::script::{Kind, ScriptStatement};
use crate::wording::Refused::{self, Unreadable};
use crate::wording::notice;
use lockstep_sql::postgres::{self as sql, TableAction};

/// The plan for what is in the block.
pub(crate) fn plan(rule: &mut RuleContext<'_>, body: &str) -> Planned {
    let Some(inner) = opened(rule.statement, body) else { return procedural::plan(rule) };
    let together = |(group, guard): (Vec<String>, Guard)| {
        let before = rule.catalog.clone();
        let parts: Result<Vec<Drafts>, Refused> = group.iter().map(|sql| plan_behind(&guard, rule, sql)).collect();
        let skipped = match parts {
            Err(refusal) if before.is_complete && guard.passes_over(refusal.finding()) => {
                nothing_at_all(notice!(ConditionFalse { reason: refusal.sentences()[0] }))
            }
            // One that says IF [NOT] EXISTS itself shows that the condition is false.
            Ok(parts) if parts.iter().any(|part| part.steps.is_empty()) => {
                parts.into_iter().filter(|part| part.steps.is_empty()).collect()
            }
            Ok(parts) if parts.iter().all(not_null_constraint::is_decided_on_node) => {
                return Ok(parts.into_iter().collect());
            }
            Ok(_) if guard.seems_false(&before) => return Err(Refused::UnclearCondition),
            parts => return Ok(parts?.into_iter().collect()),
        };
        *rule.catalog = before;
        Ok(skipped)
    };
    inner.into_iter().map(together).collect()
}

/// The statements that a block wraps; none if it is more than a wrapping.
pub(super) fn wrapped(body: &str) -> Vec<ScriptStatement> {
    let texts = statements(body).into_iter().flatten().flat_map(|(group, _)| group);
    texts.filter_map(|text| syntax::statement(&text)).collect()
}

/// Plans a statement behind the guard. To ask whether a constraint exists before dropping it is to say IF EXISTS.
fn plan_behind(guard: &Guard, rule: &mut RuleContext<'_>, text: &str) -> Planned {
    let ScriptStatement { sql, mut kind, .. } = syntax::statement(text).ok_or(Unreadable)?;
    if let (Guard::Asked(names, false), Kind::Postgres(parsed)) = (guard, &mut kind)
        && let sql::Statement::AlterTable(alter) = &mut **parsed
        && let [TableAction::DropConstraint { name, if_exists, .. }] = alter.actions.as_mut_slice()
    {
        *if_exists |= rule.target.version >= fold::not_null::SINCE && names.contains(name);
    }
    rule.plan_another(&ScriptStatement { sql, kind, ..rule.statement.clone() })
}

#[cfg(test)]
mod tests {
    #[test]
    fn nothing_is_planned_behind_a_false_condition() {
        let planned = |exists: &str, column: &str| {
            let query = format!(
                "SELECT FROM information_schema.columns WHERE table_name = 't' AND column_name = '{column}'"
            );
            let block = format!("DO $$ BEGIN IF {exists} ({query}) THEN ALTER TABLE t DROP a; END IF; END $$");
            crate::plan::postgres_steps("CREATE TABLE t (id int PRIMARY KEY, a int)", &block).is_ok()
        };
        assert_eq!(
            [planned("EXISTS", "a"), planned("NOT EXISTS", "a"), planned("EXISTS", "A")],
            [true, false, false]
        );
    }
}
