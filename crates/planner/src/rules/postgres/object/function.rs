//! Functions and procedures.

use crate::draft::{Drafts, Sql};
use crate::rules::postgres::dialect::Rule;
use crate::rules::postgres::object::{self, Object, expand, trigger};
use crate::rules::postgres::references;
use crate::rules::postgres::table_name::Name;
use crate::rules::rule::{Planned, anywhere};
use crate::wording::refusal;
use lockstep_sql::postgres::CreateObject;

pub(crate) fn create(rule: &mut Rule<'_>, new: &Object, create: &CreateObject) -> Planned {
    let (sql, replaces) = (create.sql.clone(), create.or_replace);
    let revert =
        new.replaced(rule, replaces)?.map_or_else(|| new.unmade(rule, replaces), |old| Ok(Some(vec![old])))?;

    let again = if replaces { sql.clone() } else { format!("CREATE OR REPLACE{}", &sql["CREATE".len()..]) };
    object::put(rule, "function", &new.key(), again);
    let why = "A function is looked up each time that it is called: the one before and this one must both suit every client.";
    Ok(anywhere(vec![new.made_by(expand(new, sql, revert, why))]))
}

pub(crate) fn drop(rule: &mut Rule<'_>, old: &Object, cascade: bool) -> Planned {
    let (key, mut all) = (old.key(), Drafts::default());
    // A function with arguments is no trigger's.
    let tables =
        rule.catalog.schema.tables.iter().filter(|(_, table)| key.ends_with("()") && !table.triggers.is_empty());
    for table in tables.filter_map(|(table, _)| Name::from_key(table)).collect::<Vec<_>>() {
        let found = rule.assumed(table);
        for (name, _) in found.table.triggers.iter().filter(|(_, known)| references::calls(known, &old.name)) {
            if !cascade {
                return Err(refusal!(FunctionOfTrigger { trigger: name, table: found, name: key }));
            }
            all.append(trigger::without(rule, &found, name));
        }
    }
    let back = old.definition(rule).map(Sql::statements);
    all.append(object::dropping(rule, old, old.drop(), back).drop_object("function", &key, None));
    Ok(all)
}
