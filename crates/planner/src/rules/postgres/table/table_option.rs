//! ALTER TABLE: its owner, its replica identity, and its settings.

use crate::catalog::table::{Identity, Options};
use crate::fold::postgres as fold;
use crate::rules::postgres::dialect::{RuleContext, SHARE_UPDATE_EXCLUSIVE, TableInfo};
use crate::rules::postgres::object::{NOTED, expand};
use crate::rules::postgres::undo_log;
use crate::rules::rule::{Planned, on};
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{self as sql, ReplicaIdentity};

/// CLUSTER ON and SET WITHOUT CLUSTER, as written.
pub(crate) fn cluster(rule: &RuleContext<'_>, found: &TableInfo, change: &str) -> Planned {
    let revert = rule.revert_of("the clustering of", found)?;
    let step = expand(format!("set the clustering index of {found}"), found.name.alter(change), revert, NOTED);
    Ok(on(found, vec![step.holds(found, SHARE_UPDATE_EXCLUSIVE)]))
}

/// `SET (...)` and `RESET (...)`, as written.
pub(crate) fn parameters(rule: &mut RuleContext<'_>, found: &TableInfo, change: &str) -> Planned {
    let (forward, revert) = undo_log::settings(rule, "TABLE", &found.name, change);
    let step =
        expand(format!("set the options of {found}"), forward, revert, "The setting applies to new writes.");
    Ok(on(found, vec![step.holds(found, SHARE_UPDATE_EXCLUSIVE)]))
}

pub(crate) fn owner(rule: &RuleContext<'_>, found: &TableInfo, role: &sql::Role) -> Planned {
    let revert = match rule.revert_of("the owner of", found) {
        Err(_) if found.is_new => Some(vec![found.name.alter("OWNER TO CURRENT_USER")]),
        revert => revert?,
    };
    let forward = found.name.alter(format!("OWNER TO {}", role.sql));
    Ok(on(
        found,
        vec![found.ddl(format!("change the owner of {found}"), Phase::Expand, forward, revert).why(NOTED)],
    ))
}

pub(crate) fn replica_identity(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    written: &ReplicaIdentity,
) -> Planned {
    fold::table::set_replica_identity(rule.catalog, &found.name, written);
    let altered = rule.assumed(found.name.clone());
    let after = Options::of(&altered.table).replica_identity;

    let say = |identity: Identity<'_>| match identity {
        Identity::Default => found.name.alter("REPLICA IDENTITY DEFAULT"),
        Identity::Full => found.name.alter("REPLICA IDENTITY FULL"),
        Identity::Nothing => found.name.alter("REPLICA IDENTITY NOTHING"),
        Identity::Index(index) => found.name.alter_part("REPLICA IDENTITY USING INDEX", index),
    };
    let revert =
        rule.statement.directed_revert().unwrap_or_else(|| vec![say(Options::of(&found.table).replica_identity)]);
    let why = "The replica identity applies to new WAL records; subscribers must be able to read them.";
    Ok(on(
        found,
        vec![
            found.ddl(format!("set the replica identity of {found}"), Phase::Expand, say(after), revert).why(why),
        ],
    ))
}
