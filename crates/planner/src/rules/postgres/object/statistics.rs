//! ANALYZE and extended statistics, also as they are carried over to a second column.

use crate::rules::postgres::prelude::*;
use crate::rules::postgres::words::{Words, parsed};
use crate::rules::postgres::{object, references, sync, undo_log};
use crate::script::Kind;
use sqlparser::ast::Analyze;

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
            schema = literal(&q(&self.like.schema)),
        );
        [format!("CREATE STATISTICS {} {}", self.name.sql(), self.definition), sync::do_block(&body)]
    }

    /// Drops them.
    pub(crate) fn drop(&self) -> String {
        format!("DROP STATISTICS {}", self.name.sql())
    }

    /// Gives them the name of `other`.
    pub(crate) fn renamed(&self, other: &Self) -> String {
        format!("ALTER STATISTICS {} RENAME TO {}", self.name.sql(), q(&other.name.name))
    }
}

/// All that use the column, over `new` under a name of our own, and over `old` under theirs.
pub(crate) fn of(
    rule: &Rule<'_>,
    found: &Found,
    column: &str,
    [new, old]: [&str; 2],
) -> Result<Vec<[Statistics; 2]>, Refused> {
    let known = rule.catalog.objects("statistics");
    let uses = |text: &str| references::mentions(text, column) && references::mentions(text, &found.name.name);
    let mut all = Vec::new();
    for (key, text) in known.filter(|(_, text)| uses(text)) {
        let unreadable = || refusal!(UnreadableStatistics(key));
        let name = Name::from_key(key).ok_or_else(unreadable)?;
        let (kinds, columns) = parts(text).ok_or_else(unreadable)?;
        let over = |other: &str| {
            let columns = references::with_column(columns, column, other).ok_or_else(unreadable)?;
            Ok::<_, Refused>(format!("{kinds}ON {columns} FROM {}", found.sql()))
        };
        let own = name.beside(&name::own("twin", &[&name.schema, &name.name]));
        all.push([
            Statistics { name: own.clone(), like: name.clone(), definition: over(new)? },
            Statistics { name, like: own, definition: over(old)? },
        ]);
    }
    Ok(all)
}

/// The kinds in brackets, if there are any, and the columns.
fn parts(definition: &str) -> Option<(String, &str)> {
    let upper = definition.to_ascii_uppercase();
    let (on, from) = (upper.find(" ON ")?, upper.rfind(" FROM ")?);
    let kinds = definition[..on].rfind('(').map(|at| format!("{} ", &definition[at..on])).unwrap_or_default();
    Some((kinds, definition.get(on + " ON ".len()..from)?))
}

/// CREATE STATISTICS.
pub(crate) fn create(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    words.words(&["IF", "NOT", "EXISTS"]);
    let name = words.name()?;
    let (forward, revert) = (rule.statement.sql.clone(), format!("DROP STATISTICS {}", name.sql()));
    object::put(rule, "statistics", &name.key(), rule.statement.sql.clone());
    let why = "The server notes it in its catalog; ANALYZE fills it.";
    let step = object::expand(format!("statistics {name}"), forward, revert, why).can_follow_release();
    words.skip_past("FROM");
    Ok(anywhere(vec![step.holds_all(words.name(), SHARE_UPDATE_EXCLUSIVE)]))
}

/// Nobody says the name of statistics; queries may be planned in another way.
pub(crate) fn drop(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let if_exists = words.words(&["IF", "EXISTS"]);
    let name = words.name()?;
    let known = rule.object("statistics", &name.key());
    if known.is_none() && if_exists && rule.catalog.is_complete {
        return Ok(nothing_at_all(hazard!(NoStatistics(name))));
    }
    let drop = format!("DROP STATISTICS {}", name.sql());
    let (mut forward, back) = match known.filter(|definition| !definition.is_empty()) {
        Some(definition) if rule.statement.directed_revert().is_none() => {
            let (keep, restore) = undo_log::keeping(rule, &drop);
            (keep, Some([definition].into_iter().chain(restore).collect()))
        }
        _ => (Vec::new(), rule.statement.revert_or(Refused::UnknownStatistics)?),
    };
    forward.push(drop);
    rule.catalog.drop_object("statistics", &name.key());
    let why = "The server plans queries without them from here on; after a rollback ANALYZE fills them again.";
    object::one_step(format!("drop statistics {name}"), forward, back, why)
}

/// ANALYZE: the server looks at a sample of rows, online.
pub(crate) fn analyze(rule: &Rule<'_>, analyze: &Analyze) -> Planned {
    let name = Name::of(analyze.table_name.as_ref().ok_or(Refused::AnalyzeAll)?)?;
    let forward = rule.statement.sql.clone();
    let step = Draft::traceless(format!("analyze {name}"), Phase::Validate, one_by_one(forward))
        .holds(&name, SHARE_UPDATE_EXCLUSIVE)
        .can_follow_release()
        .why("The server looks at a sample of the rows, online.");
    Ok(on(&name, vec![step]))
}

/// ANALYZE of several tables, each in a statement of its own.
pub(crate) fn analyze_each(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    words.word("VERBOSE");
    let parts = words.parts();
    if parts.len() < 2 || parts.iter().any(|part| part.clone().name().is_err()) {
        return Err(Unreadable);
    }
    let one = |part: Words| {
        let sql = format!("ANALYZE {}", part.text());
        let kind = Kind::Parsed(parsed(&sql).ok_or(Unreadable)?.into());
        rule.plan_another(&Statement { sql, kind, ..rule.statement.clone() })
    };
    parts.into_iter().map(one).collect()
}
