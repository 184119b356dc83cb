//! GENERATED AS IDENTITY on a table in use: numbered by a sequence of our own first, which then hands over.

use crate::draft::Draft;
use crate::rules::postgres::column::{self, Identity, New, add_sql, fill, not_null};
use crate::rules::postgres::dialect::{Found, Rule, literal};
use crate::rules::postgres::table_name;
use crate::wording::Refused;
use lockstep_core::step::Phase;

/// The column, numbers for rows to come, numbers for the rows that are there, NOT NULL, and then the identity in the place of the
/// default.
pub(crate) fn steps(
    rule: &Rule<'_>,
    found: &Found,
    new: &New,
    identity: &Identity,
) -> Result<Vec<Draft>, Refused> {
    let own = found.name.beside(&found.name.own("numbers", &new.name));
    let options = if identity.options.is_empty() { String::new() } else { format!(" {}", identity.options) };
    let (forward, next) = add_sql::numbering(&own, found, new, &options);
    Ok(vec![
        add_sql::expand(found, new, forward)
            .why("First without numbers, so that no row is written; rows to come get theirs from a sequence."),
        fill::backfill(rule, found, &new.name, &next)?,
        not_null::step(found, &new.name),
        handed_over(found, new, identity, &own, &options),
    ])
}

fn handed_over(found: &Found, new: &New, identity: &Identity, own: &table_name::Name, options: &str) -> Draft {
    let alter = |change: &str| found.name.alter_column(&new.name, change);
    let (create, next, owned) = column::numbers(own, found, new, options);
    let theirs =
        format!("pg_catalog.pg_get_serial_sequence({}, {})::regclass", literal(&found.sql()), literal(&new.name));
    let forward = vec![
        alter("DROP DEFAULT"),
        alter(&format!("ADD {}", identity.sql())),
        format!("SELECT pg_catalog.setval({theirs}, {next}, false)"),
        format!("DROP SEQUENCE {}", own.sql()),
    ];
    let revert = vec![
        create,
        format!("SELECT pg_catalog.setval({}::regclass, nextval({theirs}), false)", literal(&own.sql())),
        alter("DROP IDENTITY"),
        alter(&format!("SET DEFAULT {next}")),
        owned,
    ];
    let shown = found.shown(&new.name);
    found.ddl(format!("identity {shown}"), Phase::Validate, forward, revert).why(
        "The sequence of the identity goes on where the first one stopped: the server changes its catalog only.",
    )
}
