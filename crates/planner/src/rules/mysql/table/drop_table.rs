//! DROP TABLE: first nobody must need it, then it is hidden, then it goes.

use crate::fold::mysql::schema;
use crate::name;
use crate::rules::mysql::column::shadow;
use crate::rules::mysql::constraint;
use crate::rules::mysql::dialect::{RuleContext, renaming};
use crate::rules::rule::{Planned, nothing};
use crate::rules::strategy::removal;
use crate::wording::{notice, refusal};
use lockstep_sql::mysql::table::DropTables;
use lockstep_sql::mysql::text::quote;

pub(crate) fn plan(rule: &mut RuleContext<'_>, DropTables { names, if_exists }: &DropTables) -> Planned {
    names.iter().map(|name| one(rule, name, names, *if_exists)).collect()
}

fn one(rule: &mut RuleContext<'_>, name: &str, together: &[String], if_exists: bool) -> Planned {
    if if_exists && rule.lacks_table(name) {
        return Ok(nothing(name, notice!(Absent { kind: "table", name })));
    }
    let mut found = if rule.lacks_table(name) { rule.found(name)? } else { rule.assumed(name.to_owned()) };
    if let Some((other, key)) = schema::foreign_keys_to(rule.catalog, name).find(|(of, _)| !together.contains(of))
    {
        return Err(refusal!(DropParent {
            key: key.name,
            child: other,
            table: name,
            statement: format!("ALTER TABLE {} {}", quote(&other), key.dropping())
        }));
    }
    if let Some(what) = shadow::used_by(rule, name, None) {
        return Err(refusal!(DropUsed { user: what, name }));
    }
    let targets = schema::foreign_keys(&found.table).map(|key| key.target);
    let (hidden, parents) = (name::own("dropped", &[name]), targets.filter(|target| target != name).collect());
    let (hide, show) = (renaming(name, &hidden), renaming(&hidden, name));
    let detach = removal::detach(rule, &mut found, None, |found, name| {
        let key = schema::foreign_keys(&found.table).find(|key| key.name == name)?;
        rule.has_table(&key.target).then(|| constraint::without(rule, found, &key))
    });
    let drop = removal::DropTable { hidden, hide, show, parents, precondition: None, detach, hazards: Vec::new() };
    Ok(drop.plan(rule, &found))
}
