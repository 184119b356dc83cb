//! The primary key: made or exchanged online, in one statement.

use crate::rules::mysql::algorithm::Algorithm;
use crate::rules::mysql::dialect::{Found, Rule, step};
use crate::rules::mysql::index::key::Key;
use crate::rules::mysql::lock::ONLINE;
use crate::rules::mysql::text::q_list;
use crate::rules::mysql::{constraint, schema};
use crate::rules::rule::{Planned, on};
use crate::wording::{hazard, refusal};
use lockstep_core::step::Phase;

pub(crate) fn add(rule: &mut Rule<'_>, found: &Found, key: &Key, is_replaced: bool) -> Planned {
    let old = schema::primary_key(&found.table).map(<[String]>::to_vec);
    if old.is_some() && !is_replaced {
        return Err(refusal!(HasPrimaryKey(found)));
    }
    let columns = key.columns.iter().flatten().cloned().collect::<Vec<_>>();
    for column in &columns {
        if found.column(column)?.nullable {
            return Err(refusal!(NullableKey(found.shown(column))));
        }
    }
    schema::put_key(rule.table_mut(found), key);
    let alter = |clause: &str| vec![rule.alter(found, clause, Algorithm::Inplace)];
    let (new, exchange) = (format!("ADD {}", key.definition(schema::PRIMARY)), "DROP PRIMARY KEY, ");
    let (forward, revert) = match &old {
        Some(old) => {
            (alter(&format!("{exchange}{new}")), alter(&format!("{exchange}ADD PRIMARY KEY ({})", q_list(old))))
        }
        None => {
            let clause = format!("ALTER TABLE {} DROP PRIMARY KEY", found.sql());
            (alter(&new), vec![clause])
        }
    };
    let assertion = constraint::duplicates(&found.name, &columns);
    let step = step(format!("primary key of {found}"), Phase::Validate, forward, revert)
        .holds(found, ONLINE)
        .with_precondition(assertion)
        .goes_through(found.rows)
        .why("The table is rewritten online; the server stops where it meets two rows that are the same.");
    Ok(on(found, vec![step]).with_hazard(match old {
        Some(_) => {
            hazard!(UpsertDuplicates("the old key"))
        }
        None => hazard!(RollbackCopies(found)),
    }))
}
