//! ALTER COLUMN TYPE: in place where the server only changes its catalog; otherwise by [`replace_column`].

use crate::rules::postgres::column::conversion::{self, is_assignable, is_widening, is_zoned};
use crate::rules::postgres::column::replace_column::{self, Replacement, Ways};
use crate::rules::postgres::column::{altered, move_sequence, shadow, time_zone, types};
use crate::rules::postgres::constraint::foreign_key;
use crate::rules::postgres::dependents;
use crate::rules::postgres::prelude::*;
use crate::script::Kind;
use ColumnOperation::{DropDefault, SetDataType, SetDefault};
use sqlparser::ast::AlterTable;

/// What a statement says of the default of a column whose type it changes.
#[derive(Clone, Copy)]
pub(crate) enum NewDefault<'a> {
    Kept,
    Dropped,
    Set(&'a Expr),
}

impl<'a> NewDefault<'a> {
    pub(crate) fn of(column: &str, operations: &'a [Operation]) -> Self {
        let of_column = operations.iter().filter_map(altered).filter(|(name, _)| name == column);
        of_column.fold(Self::Kept, |known, (_, operation)| match (operation, known) {
            (SetDefault { value }, _) => Self::Set(value),
            (DropDefault, Self::Kept) => Self::Dropped,
            _ => known,
        })
    }
}

/// True for a default that goes along with a new type, or that the same statement sets again: without one in between, inserts would fail.
pub(crate) fn takes_along(operation: &Operation, all: &[Operation]) -> bool {
    let Some((column, operation)) = altered(operation) else { return false };
    all.iter().filter_map(altered).filter(|(name, _)| *name == column).any(|(_, other)| match operation {
        DropDefault => matches!(other, SetDataType { .. } | SetDefault { .. }),
        SetDefault { .. } => matches!(other, SetDataType { .. }),
        _ => false,
    })
}

/// The statements that follow each other and change the type and the default of one column, as one statement; and how many they are.
pub(crate) fn merged(rest: &[Statement]) -> Option<(usize, Statement)> {
    let read = |statement: &Statement| {
        if let Ast::AlterTable(alter) = statement.parsed()? { Some(alter.clone()) } else { None }
    };
    let mut joined = read(rest.first()?)?;
    let (column, _) = altered(joined.operations.first()?)?;
    let is_of_column = |operation: &Operation| matches!(altered(operation), Some((name, DropDefault | SetDefault { .. } | SetDataType { .. })) if name == column);
    let follows = |alter: &AlterTable| alter.name == joined.name && alter.operations.iter().all(is_of_column);
    let more: Vec<_> = rest[1..].iter().map_while(read).take_while(follows).collect();
    let count = 1 + more.len();
    joined.operations.extend(more.into_iter().flat_map(|alter| alter.operations));
    // A default before the type is one of the old type.
    let first = joined.operations.iter().filter_map(altered).find(|(_, operation)| **operation != DropDefault);
    if count == 1 || !joined.operations.iter().all(is_of_column) || !matches!(first, Some((_, SetDataType { .. })))
    {
        return None;
    }
    let statement = Statement {
        sql: joined.to_string(),
        kind: Kind::Parsed(Box::new(Ast::AlterTable(joined))),
        line: rest[0].line,
        directives: rest[..count].iter().flat_map(|statement| statement.directives.clone()).collect(),
    };
    Some((count, statement))
}

/// A column and the type that it gets.
#[derive(Clone, Copy)]
pub(crate) struct Retyping<'a> {
    pub(crate) found: &'a Found,
    pub(crate) there: &'a Column,
    pub(crate) to: &'a str,
    pub(crate) using: Option<&'a Expr>,
    pub(crate) default: NewDefault<'a>,
}

impl Retyping<'_> {
    /// `ALTER COLUMN` with this change.
    fn alter(&self, change: impl Display) -> String {
        self.found.name.alter_column(&self.there.name, change)
    }

    /// The statement as written.
    fn forward(&self) -> String {
        self.alter(format!("TYPE {}{}", self.to, clause("USING", self.using)))
    }

    /// Restores the default as written: the server casts it to and fro.
    fn old_default(&self) -> Option<String> {
        self.there.default.as_ref().map(|default| self.alter(format!("SET DEFAULT {default}")))
    }

    /// One step that changes the column in place. The catalog is moved on.
    fn step(&self, rule: &mut Rule<'_>, forward: &[Option<String>], revert: &[Option<String>]) -> Draft {
        let Self { found, there, to, .. } = *self;
        rule.edit_column(found, &there.name, |column| to.clone_into(&mut column.data_type));
        let given = |statements: &[Option<String>]| statements.iter().flatten().cloned().collect::<Vec<_>>();
        found.ddl(format!("type of {}", found.shown(&there.name)), Phase::Expand, given(forward), given(revert))
    }
}

/// The steps, and whether they see to the default, too.
pub(crate) fn plan(rule: &mut Rule<'_>, change: Retyping<'_>) -> Result<(Drafts, bool), Refused> {
    let Retyping { found, there, to, using, default } = change;
    let column = &there.name;
    let shown = found.shown(column);
    move_sequence::retype(rule, found, there, to);
    if found.is_new {
        return Ok((at_once(rule, change), false));
    }
    if using.is_none() && there.data_type == to {
        return Ok((nothing(found, hazard!(Already(shown, to))), false));
    }
    shadow::refuse_used(rule, found, column)?;
    if using.is_none() && is_widening(&there.data_type, to) {
        return Ok((widened(rule, change), false));
    }
    let is_handed_over = found.primary_key_over(column).is_some() || move_sequence::is_numbered(there);
    if is_handed_over && found.is_empty_here() {
        return Ok((while_empty(rule, change), false));
    }
    let before = rule.catalog.clone();
    let default_after = match default {
        NewDefault::Kept => there.default.clone(),
        NewDefault::Dropped => None,
        NewDefault::Set(value) => types::kept_default(value, to),
    };
    let planned = ways(rule, change).and_then(|(name, ways)| {
        let wanted = Column { name, data_type: to.to_owned(), default: default_after, ..there.clone() };
        let keeps_default = matches!(default, NewDefault::Kept);
        replace_column::plan(rule, found, Replacement { there, wanted: &wanted, ways: &ways, keeps_default })
    });
    if planned.is_err() && found.is_empty_here() {
        *rule.catalog = before;
        return Ok((while_empty(rule, change), false));
    }
    planned.map(|drafts| (drafts, true))
}

/// Where there is no row, none is rewritten.
fn while_empty(rule: &mut Rule<'_>, change: Retyping<'_>) -> Drafts {
    let Retyping { found, there, using, .. } = change;
    let drop_default = there.default.as_ref().map(|_| change.alter("DROP DEFAULT"));
    // A default is not cast where the type is.
    let kept = there.default.as_ref().filter(|_| using.is_some() && matches!(change.default, NewDefault::Kept));
    let kept = kept.and_then(|default| default.split("::").next());
    let set_default = kept.map(|default| change.alter(format!("SET DEFAULT {default}")));
    let forward = [using.and(drop_default.clone()), Some(change.forward()), set_default];
    let back = change.alter(format!("TYPE {0} USING {1}::text::{0}", there.data_type, q(&there.name)));
    let child = foreign_key::pointing_at_column(rule.catalog, &found.name, &there.name).into_iter().next();
    let related = foreign_key::targets(&found.table).into_iter().chain(child.map(|key| key.of));
    let revert = [drop_default, Some(back), change.old_default()];
    let step = change.step(rule, &forward, &revert).holds_all(related, ACCESS_EXCLUSIVE);
    // A release that knows the old type only may begin to write at any moment.
    on(found, vec![found.while_empty(step.requires_understanding())]).with_hazard(hazard!(RollbackRewrites(found)))
}

fn at_once(rule: &mut Rule<'_>, change: Retyping<'_>) -> Drafts {
    let using = if change.there.nullable { " USING NULL" } else { "" };
    let back = change.alter(format!("TYPE {}{using}", change.there.data_type));
    let drop_default = (!matches!(change.default, NewDefault::Kept)).then(|| change.alter("DROP DEFAULT"));
    let step = change.step(rule, &[drop_default.clone(), Some(change.forward())], &[drop_default, Some(back)]);
    on(change.found, vec![step.why("The table is new: nobody waits for it.")])
}

/// Every value of the old type is one of the new, bit by bit.
fn widened(rule: &mut Rule<'_>, change: Retyping<'_>) -> Drafts {
    let Retyping { found, there, to, .. } = change;
    let shown = found.shown(&there.name);
    let revert = [Some(change.alter(format!("TYPE {}", there.data_type))), change.old_default()];
    let step = change
        .step(rule, &[Some(change.forward())], &revert)
        .why("Every value is valid in the new type: the server only changes its catalog.")
        .awaits_approval(format!("statements that clients have prepared over {shown} may fail"));
    let again = format!("({}::{})::{to}", q(&there.name), there.data_type);
    // Nobody wrote the parts of a second that the server itself puts in.
    let is_moment = |default: &String| {
        ["now()", "current_timestamp", "clock_timestamp"].iter().any(|now| default.to_lowercase().contains(now))
    };
    let again = Some(again).filter(|_| !there.default.as_ref().is_some_and(is_moment));
    let mut fits = shadow::fits(found, &there.name, &q(&there.name), &there.data_type, again.as_deref());
    (fits.step.phase, fits.step.requires) = (Phase::Expand, ClientRequirement::Nothing);
    on(found, vec![step, fits])
        .can_follow_release_if(true)
        .with_hazard(hazard!(RollbackRewritesNarrower(found, there.data_type)))
        .with_hazard(hazard!(PreparedResultType(shown)))
}

/// The name that the new column keeps, and how values are converted.
fn ways(rule: &Rule<'_>, change: Retyping<'_>) -> Result<(String, Ways), Refused> {
    let Retyping { found, there, to, using, .. } = change;
    if let Some((column, using, back)) = rule.statement.conversion() {
        if syntax::expression(using).is_some_and(|using| is_cast(there, &using)) {
            conversion::check(rule.catalog, found, there, to)?;
        } else if let Some(user) = dependents::relying_on_values(rule, found, &there.name) {
            return Err(refusal!(AboutOldValues(user, found.shown(&there.name))));
        }
        let called = name::folded(column);
        let new = Column { name: called.clone(), data_type: to.to_owned(), ..there.clone() };
        time_zone::check(rule.catalog, &found.table.columns, Some(using), to)?;
        let columns = [&[new], &found.table.columns[..]].concat();
        time_zone::check(rule.catalog, &columns, Some(back), &there.data_type)?;
        return Ok((called, Ways { using: using.into(), back: back.into(), again: None }));
    }
    let (shown, name, plain) = (found.shown(&there.name), as_printed(&there.name), q(&there.name));
    if using.is_none_or(|using| is_cast(there, using)) {
        conversion::check(rule.catalog, found, there, to)?;
    }
    let (using, back) = match using {
        Some(using) => {
            evident(rule, there, to, using).ok_or_else(|| refusal!(NoConversionBack(shown, to, name, using)))?
        }
        None if !is_assignable(&there.data_type, to) => {
            return Err(refusal!(NoImplicitCast(shown, to, name, plain)));
        }
        None if is_assignable(to, &there.data_type) => (plain.clone(), plain.clone()),
        None => (plain.clone(), format!("{plain}::{}", there.data_type)),
    };
    let again = Some(using.replace(&plain, &format!("(({back})::{})", there.data_type)));
    Ok((there.name.clone(), Ways { using, back, again }))
}

/// True when the column only gets more room, and its values stay.
pub(crate) fn only_widens(catalog: &Catalog, there: &Column, to: &DataType, using: Option<&Expr>) -> bool {
    using.is_none_or(|using| is_cast(there, using))
        && conversion::widens_within_family(&there.data_type, &types::printed(catalog, to))
}

/// True for the column itself, and for casts of it.
fn is_cast(there: &Column, using: &Expr) -> bool {
    match using {
        Expr::Nested(inner) | Expr::Cast { expr: inner, .. } => is_cast(there, inner),
        Expr::Identifier(ident) => name::meant(ident) == there.name,
        _ => false,
    }
}

/// Both ways, where USING is a plain cast or a change of the time zone.
fn evident(rule: &Rule<'_>, there: &Column, to: &str, using: &Expr) -> Option<(String, String)> {
    let is_column = |one: &Expr| matches!(one, Expr::Identifier(ident) if name::meant(ident) == there.name);
    let plain = q(&there.name);
    let both_casts = |by: &str| (format!("{plain}{by}::{to}"), format!("{plain}{by}::{}", there.data_type));
    match using {
        Expr::Nested(inner) => evident(rule, there, to, inner),
        Expr::Cast { data_type, .. } if types::printed(rule.catalog, data_type) != to => None,
        Expr::Cast { expr, .. } if is_column(expr) => {
            let goes_back = is_assignable(to, &there.data_type) || is_assignable(&there.data_type, to);
            goes_back.then(|| both_casts(""))
        }
        // By way of its text, as enums go.
        Expr::Cast { expr, .. } => {
            let Expr::Cast { expr: inner, data_type: by, .. } = &**expr else { return None };
            let is_text = conversion::family(&types::printed(rule.catalog, by)) == "text";
            (is_column(inner) && is_text).then(|| both_casts("::text"))
        }
        // A zone that is not said in full may be another in each session.
        Expr::AtTimeZone { timestamp, time_zone }
            if is_column(timestamp) && matches!(**time_zone, Expr::Value(_)) =>
        {
            let is_moment = |data_type: &str| data_type.starts_with("timestamp");
            let is_other = is_zoned(&there.data_type) != is_zoned(to);
            let moved = format!("{plain} AT TIME ZONE {time_zone}");
            (is_moment(&there.data_type) && is_moment(to) && is_other).then(|| (moved.clone(), moved))
        }
        _ => None,
    }
}
