//! ANALYZE and extended statistics, also as they are carried over to a second column.

use crate::draft::{Draft, one_by_one};
use crate::fold::postgres::name::Name;
use crate::fold::postgres::object::Object;
use crate::fold::postgres::references;
use crate::fold::postgres::syntax::{lex, literal};
use crate::name::{self, quote};
use crate::rules::postgres::dialect::{RuleContext, SHARE_UPDATE_EXCLUSIVE, TableInfo};
use crate::rules::postgres::{object, sync, undo_log};
use crate::rules::rule::{Planned, anywhere, on};
use crate::wording::{Refused, refusal};
use lockstep_core::facts::{ObjectKind, ObjectRef};
use lockstep_core::step::Phase;
use lockstep_sql::postgres::{AnalyzedTable, QualifiedName};
use lockstep_sql::token::Reader;

/// Statistics that are made like others.
#[derive(Clone, Debug)]
pub(crate) struct Statistics {
    name: Name,
    like: Name,
    definition: String,
}

impl Statistics {
    /// Makes them, with owner, comment and target of the others.
    pub(crate) fn create(&self) -> [String; 2] {
        let altered = literal(&format!("ALTER STATISTICS {} ", self.name.sql()));
        let body = format!(
            "\nDECLARE\n  line text;\nBEGIN\n  FOR line IN\n    SELECT said.line FROM pg_catalog.pg_statistic_ext AS known, LATERAL (VALUES\n      \
             ({altered} || 'OWNER TO ' || known.stxowner::pg_catalog.regrole),\n      \
             ({altered} || 'SET STATISTICS ' || nullif(known.stxstattarget, -1)),\n      \
             (pg_catalog.format('COMMENT ON STATISTICS %s IS %L', {name}, \
             pg_catalog.obj_description(known.oid, 'pg_statistic_ext')))) AS said (line)\n    \
             WHERE known.stxname = {like} AND known.stxnamespace = {schema}::pg_catalog.regnamespace AND said.line IS NOT NULL\n  LOOP\n    \
             EXECUTE line;\n  END LOOP;\nEND ",
            name = literal(&self.name.sql()),
            like = literal(&self.like.name),
            schema = literal(&quote(&self.like.schema)),
        );
        [format!("CREATE STATISTICS {} {}", self.name.sql(), self.definition), sync::do_block(&body)]
    }

    pub(crate) fn drop(&self) -> String {
        format!("DROP STATISTICS {}", self.name.sql())
    }

    /// Gives them the name of `other`.
    pub(crate) fn renamed(&self, other: &Self) -> String {
        format!("ALTER STATISTICS {} RENAME TO {}", self.name.sql(), quote(&other.name.name))
    }
}

/// All that use the column, over `new` under a name of our own, and over `old` under theirs.
pub(crate) fn of(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    column: &str,
    [new, old]: [&str; 2],
) -> Result<Vec<[Statistics; 2]>, Refused> {
    let used = ObjectRef::part(ObjectKind::Column, &found.name.key(), column);
    let mut all = Vec::new();
    for ObjectRef { name: key, .. } in &rule.catalog.users(&[ObjectKind::Statistics], &used) {
        let Some(text) = rule.catalog.object("statistics", key) else { continue };
        let (name, tokens) =
            (Name::from_key(key).ok_or_else(|| refusal!(UnreadableDefinition { what: key }))?, lex(text));
        let mut words = Reader::new(&tokens);
        let head = words.take_until(&["ON"]).rest;
        let kinds =
            Reader::new(&head[head.iter().position(|token| token.is_symbol("(")).unwrap_or(head.len())..]).text();
        let columns = words.take_until(&["FROM"]).text();
        let over = |other: &str| {
            format!("{kinds} {} FROM {}", references::with_column(&columns, column, other), found.sql())
                .trim()
                .to_owned()
        };
        let own = name.beside(&name::own("twin", &[&name.schema, &name.name]));
        all.push([
            Statistics { name: own.clone(), like: name.clone(), definition: over(new) },
            Statistics { name, like: own, definition: over(old) },
        ]);
    }
    Ok(all)
}

pub(crate) fn create(rule: &mut RuleContext<'_>, new: &Object, table: &QualifiedName) -> Planned {
    let step = object::expand(
        format!("create {new}"),
        rule.sql(),
        new.drop(),
        "Only the catalog changes; ANALYZE collects the statistics.",
    );

    Ok(anywhere(vec![step.can_follow_release().holds(Name::of(table), SHARE_UPDATE_EXCLUSIVE)]))
}

/// Nobody says the name of statistics; queries may be planned in another way.
pub(crate) fn drop(rule: &mut RuleContext<'_>, old: &Object) -> Planned {
    let (keep, back) = match old.definition(rule).filter(|definition| !definition.is_empty()) {
        Some(definition) if rule.statement.directed_revert().is_none() => {
            let (keep, back) = undo_log::keeping(rule, &old.drop(), vec![definition]);
            (keep, Some(back))
        }
        _ => (Vec::new(), rule.revert_of("statistics object", old.key())?),
    };
    let why = "The server plans queries without these statistics; after a rollback, ANALYZE collects them again.";
    object::one_step(format!("drop {old}"), [keep, vec![old.drop()]].concat(), back, why)
}

/// ANALYZE: each table in a statement of its own.
pub(crate) fn analyze(tables: &[AnalyzedTable]) -> Planned {
    let one = |table: &AnalyzedTable| {
        let (forward, name) = (format!("ANALYZE {}", table.sql), Name::of(&table.name));
        let step = Draft::traceless(format!("analyze {name}"), Phase::Validate, one_by_one(forward))
            .why("The server samples the rows, online.");
        Ok(on(&name, vec![step.holds(&name, SHARE_UPDATE_EXCLUSIVE).can_follow_release()]))
    };
    if tables.is_empty() { Err(Refused::AnalyzeAll) } else { tables.iter().map(one).collect() }
}
