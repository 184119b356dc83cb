//! CREATE of what is no table: nobody uses what was not there, and its name says all that undoes it.

use crate::catalog::postgres::Sequence;
use crate::catalog::table::FOREIGN;
use crate::rules::postgres::column::types;
use crate::rules::postgres::object::{self, Object, function, statistics, view};
use crate::rules::postgres::prelude::*;
use sqlparser::ast::UserDefinedTypeRepresentation::Enum;

/// The words behind CREATE.
pub(crate) fn plan(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let replaces = words.word("OR REPLACE");
    let why = "Nobody uses what was not there.";
    if let Some(types) = words.after("CAST").and_then(|mut cast| cast.group()) {
        let cast = format!("({})", types.on_one_line());
        object::put(rule, "cast", &cast, String::new());
        let drafts = object::one_step(format!("cast {cast}"), rule.sql(), format!("DROP CAST {cast}"), why)?;
        return Ok(drafts.with_hazard(Hazard::CastApplies));
    }
    if words.one_of(&["TEMPORARY", "TEMP", "LOCAL TEMPORARY", "GLOBAL TEMPORARY", "LOCAL TEMP"]).is_some() {
        return Err(refusal!(Temporary(words.bare_name()?)));
    }
    let new = &Object::read(rule.catalog, &mut words)?;
    let is_known = new.definition(rule).is_some() || (new.kind == "table" && rule.has_table(&new.name));
    match new.keywords {
        "FUNCTION" | "PROCEDURE" => return function::create(rule, new, replaces),
        "VIEW" => return view::create(rule, new, replaces),
        // What was there before is not known.
        _ if replaces => return Err(Unreadable),
        _ if is_known && new.is_optional => {
            return Ok(nothing_at_all(hazard!(Exists(new.keywords.to_lowercase(), new.key()))));
        }
        _ if is_known => return Err(refusal!(ObjectExists(new.keywords.to_lowercase(), new.key()))),
        "FOREIGN TABLE" => return Ok(foreign_table(rule, new, words)),
        "MATERIALIZED VIEW" => return view::materialized(rule, new),
        "STATISTICS" => return statistics::create(rule, new, words),
        _ => {}
    }
    let mut forward = format!("CREATE {}{}", new.sql(), words.tail());
    let definition = match new.kind {
        "type" => of_type(rule)?,
        // What is not understood is not known.
        "sequence" => Sequence::plain("bigint").altered(&words.on_one_line()).unwrap_or_default(),
        "extension" if words.skip_past("SCHEMA") => words.bare_name()?,
        "extension" => "public".to_owned(),
        "schema" => words.is_empty().then(String::new).ok_or(Refused::SchemaOfRole)?,
        // In its old syntax, an aggregate does not list its arguments.
        _ if new.key().contains('=') || (new.is_optional && !rule.catalog.is_complete) => return Err(Unreadable),
        // Introspection does not list the other kinds, so IF NOT EXISTS stays.
        _ => {
            forward = rule.sql();
            String::new()
        }
    };
    object::put(rule, new.kind, &new.key(), definition);
    Ok(object::one_step(new, forward, new.drop(), why)?
        .with_hazards((new.kind == "extension").then_some(Hazard::ExtensionFiles)))
}

/// A type or a domain, as the catalog has it.
fn of_type(rule: &Rule<'_>) -> Result<String, Refused> {
    Ok(match rule.statement.parsed().ok_or(Unreadable)? {
        Ast::CreateType { representation: Some(Enum { labels }), .. } => {
            format!("enum {}", joined(labels, ", ", |label| literal(&label.value)))
        }
        Ast::CreateType { representation: Some(other), .. } => format!("composite {other}"),
        Ast::CreateDomain(create) => {
            let constraints = joined(&create.constraints, "", |constraint| format!(" {constraint}"));
            let default = clause("default", create.default.as_ref());
            format!("domain {}{default}{constraints}", types::printed(rule.catalog, &create.data_type))
        }
        _ => "shell".to_owned(),
    })
}

/// A table of another server. Servers and mappings of users are made by hand on each node.
fn foreign_table(rule: &mut Rule<'_>, new: &Object, definition: Reader<'_>) -> Drafts {
    object::put_table(rule, new, FOREIGN.to_owned());
    let (key, forward) = (new.key(), format!("CREATE {}{}", new.sql(), definition.tail()));
    let why = "Nobody uses a table that was not there; no row is read.";
    on(&key, vec![object::expand(format!("create {key}"), forward, new.drop(), why).creates(&key)])
        .with_hazard(Hazard::ForeignServer)
}
