//! ANALYZE.

use crate::draft::{Draft, Drafts, one_by_one};
use crate::rules::postgres::dialect::Rule;
use crate::rules::postgres::lock::SHARE_UPDATE_EXCLUSIVE;
use crate::rules::postgres::table_name::Name;
use crate::rules::postgres::words::{Words, parsed};
use crate::rules::rule::{Planned, on};
use crate::script::{Kind, Statement};
use crate::wording::Refused::{self, Unreadable};
use lockstep_core::step::Phase;
use sqlparser::ast::Analyze;

/// ANALYZE: the server looks at a sample of rows, online.
pub(crate) fn plan(rule: &Rule<'_>, analyze: &Analyze) -> Planned {
    let Some(table) = &analyze.table_name else {
        return Err(Refused::AnalyzeAll);
    };
    let name = Name::of(table)?;
    let forward = rule.statement.sql.clone();
    let step = Draft::traceless(format!("analyze {name}"), Phase::Validate, one_by_one(forward))
        .holds(&name, SHARE_UPDATE_EXCLUSIVE)
        .why("The server looks at a sample of the rows, online.");
    Ok(on(&name, vec![step]))
}

/// ANALYZE of several tables, each in a statement of its own.
pub(crate) fn each(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    words.word("VERBOSE");
    let parts = words.parts();
    if parts.len() < 2 || parts.iter().any(|part| part.clone().name().is_err()) {
        return Err(Unreadable);
    }
    let mut all = Drafts::default();
    for part in parts {
        let sql = format!("ANALYZE {}", part.text());
        let kind = Kind::Parsed(parsed(&sql).ok_or(Unreadable)?.into());
        all.append(rule.plan_another(&Statement { sql, kind, ..rule.statement.clone() })?);
    }
    Ok(all)
}
