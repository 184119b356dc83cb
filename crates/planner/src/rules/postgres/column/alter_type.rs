//! ALTER COLUMN TYPE: in place where the server only changes its catalog; otherwise by [`replace_column`].

use crate::catalog::Catalog;
use crate::catalog::column::{Attributes, set_collation};
use crate::catalog::postgres::is_same_sql;
use crate::draft::{Draft, Drafts, Swap};
use crate::fold::postgres::syntax::{self, clause};
use crate::fold::postgres::{self as fold, types};
use crate::name::quote;
use crate::rules::postgres::column::conversion::{self, is_assignable, is_widening, moves_zone};
use crate::rules::postgres::column::replace_column;
use crate::rules::postgres::column::replacement::{Replacement, Ways};
use crate::rules::postgres::column::{altered, move_sequence, shadow, time_zone};
use crate::rules::postgres::constraint::foreign_key;
use crate::rules::postgres::dependents;
use crate::rules::postgres::dialect::{ACCESS_EXCLUSIVE, NOTED_REACH, RuleContext, TableInfo};
use crate::rules::precision;
use crate::rules::rule::{nothing, on};
use crate::script::Directive;
use crate::wording::{Hazard, Refused, hazard, notice, refusal};
use lockstep_core::schema::Column;
use lockstep_core::step::{ClientRequirement, Phase};
use lockstep_sql::postgres::ColumnChange::{DropDefault, SetDefault, SetType};
use lockstep_sql::postgres::{self as sql, DataType, Expression, ExpressionKind, TableAction, quote_if_needed};
use std::fmt::Display;

/// What a statement says of the default of a column whose type it changes.
#[derive(Clone, Copy)]
pub(crate) enum NewDefault<'a> {
    Kept,
    Dropped,
    Set(&'a Expression),
}

impl<'a> NewDefault<'a> {
    pub(crate) fn of(column: &str, actions: &'a [TableAction]) -> Self {
        let of_column = actions.iter().filter_map(altered).filter(|(name, _)| *name == column);
        of_column.fold(Self::Kept, |known, (_, action)| match (action, known) {
            (SetDefault(value), _) => Self::Set(value),
            (DropDefault, Self::Kept) => Self::Dropped,
            _ => known,
        })
    }
}

/// True for a default that goes along with a new type, or that the same statement sets again: without one in between, inserts would fail.
pub(crate) fn takes_along(action: &TableAction, all: &[TableAction]) -> bool {
    let Some((column, action)) = altered(action) else { return false };
    all.iter().filter_map(altered).filter(|(name, _)| *name == column).any(|(_, other)| match action {
        DropDefault => matches!(other, SetType { .. } | SetDefault(_)),
        SetDefault(_) => matches!(other, SetType { .. }),
        _ => false,
    })
}

/// A column and the type that it gets.
#[derive(Clone, Copy)]
pub(crate) struct Retyping<'a> {
    pub(crate) found: &'a TableInfo,
    pub(crate) existing: &'a Column,
    pub(crate) to: &'a str,
    pub(crate) using: Option<&'a Expression>,
    pub(crate) default: NewDefault<'a>,
}

impl Retyping<'_> {
    /// `ALTER COLUMN` with this change.
    fn alter(&self, change: impl Display) -> String {
        self.found.name.alter_column(&self.existing.name, change)
    }

    /// The statement as written.
    fn forward(&self) -> String {
        self.alter(format!("TYPE {}{}", self.to, clause("USING", self.using)))
    }

    /// The old type, with the column's collation.
    fn old_type(&self) -> String {
        format!("{}{}", self.existing.data_type, clause("COLLATE", Attributes::of(self.existing).collation))
    }

    /// Restores the default as written: the server casts it to and fro.
    fn old_default(&self) -> Option<String> {
        self.existing.default.as_ref().map(|default| self.alter(format!("SET DEFAULT {default}")))
    }

    /// One step that changes the column in place. The catalog is moved on.
    fn step(&self, rule: &mut RuleContext<'_>, forward: &[Option<String>], revert: &[Option<String>]) -> Draft {
        let Self { found, existing, to, .. } = *self;
        fold::alter_column::set_type(rule.catalog, &found.name, NOTED_REACH, &existing.name, to, None);
        let given = |statements: &[Option<String>]| statements.iter().flatten().cloned().collect::<Vec<_>>();
        found.ddl(
            format!("change the type of {}", found.display_name(&existing.name)),
            Phase::Expand,
            given(forward),
            given(revert),
        )
    }
}

/// The steps, and whether they see to the default, too.
pub(crate) fn plan(rule: &mut RuleContext<'_>, change: Retyping<'_>) -> Result<(Drafts, bool), Refused> {
    let Retyping { found, existing, to, using, default } = change;
    let column = &existing.name;
    let shown = found.display_name(column);
    fold::alter_column::retype_sequence(rule.catalog, &found.name, existing, to);
    if found.is_new {
        return Ok((at_once(rule, change), !matches!(default, NewDefault::Kept)));
    }
    // A type without COLLATE resets the collation, and the server would rebuild indexes under its lock.
    let keeps_values_and_order = using.is_none_or(|using| only_casts_to(rule.catalog, column, to, using))
        && Attributes::of(existing).collation.is_none();
    if keeps_values_and_order && existing.data_type == to {
        return Ok((nothing(found, notice!(AlreadySet { name: shown, state: to })), false));
    }
    shadow::refuse_used(rule, found, column)?;
    if keeps_values_and_order && is_widening(&existing.data_type, to) {
        return Ok((widened(rule, Retyping { using: None, ..change }), false));
    }
    let is_handed_over = found.primary_key_over(column).is_some() || move_sequence::is_numbered(existing);
    // The table would have to stay empty until the old release has left, while the new one runs.
    let can_follow_release =
        rule.statement.is_of_upgrade() && conversion::widens_within_family(&existing.data_type, to);
    if is_handed_over && found.is_empty_here() && !can_follow_release {
        return Ok((while_empty(rule, change), false));
    }
    if !found.is_empty_here() {
        // Before any refusal that asks for a conversion, since none would help.
        dependents::refuse_domain(rule, found, existing, to)?;
        refuse_unconverted(rule, change)?;
    }
    let before = rule.catalog.clone();
    let default_after = match default {
        NewDefault::Kept => existing.default.clone(),
        NewDefault::Dropped => None,
        NewDefault::Set(value) => types::kept_default(value, to),
    };
    let in_zone = in_zone_of_file(rule, change);
    let planned = ways(rule, Retyping { using: in_zone.as_ref().or(using), ..change }).and_then(|(name, ways)| {
        let mut wanted = Column { name, data_type: to.to_owned(), default: default_after, ..existing.clone() };
        set_collation(&mut wanted, None);
        let keeps_default = matches!(default, NewDefault::Kept);
        replace_column::plan(
            rule,
            found,
            &[Replacement { there: existing, wanted: &wanted, ways: &ways, keeps_default }],
        )
    });
    if planned.is_err() && found.is_empty_here() {
        *rule.catalog = before;
        return Ok((while_empty(rule, change), false));
    }
    let can_wait = rule.statement.is_of_upgrade() || in_zone.is_some();
    let only_moves_zone =
        can_wait && moves_zone(&existing.data_type, to) && rule.statement.conversion_of(&existing.name).is_none();
    planned.map(|drafts| (if only_moves_zone { after_deployment(drafts) } else { drafts }, true))
}

/// Under one name, both releases read and write the same column, so no conversion stands between them. A text is no JSON, and the
/// other way round it has quotes. A directive with a plain cast says that the texts are JSON already.
fn refuse_unconverted(
    rule: &RuleContext<'_>,
    Retyping { found, existing, to, .. }: Retyping<'_>,
) -> Result<(), Refused> {
    let from = &existing.data_type;
    let shares_name = match rule.statement.conversion_of(&existing.name) {
        None => true,
        Some((name, using, _)) => {
            let only_casts = syntax::expression(using).is_some_and(|using| is_cast(&existing.name, &using));
            crate::name::same(name, &existing.name) && rule.statement.says(&Directive::Compatible) && !only_casts
        }
    };
    if shares_name && conversion::is_text(from) && conversion::kind(to) == conversion::Kind::Json {
        let (column, name) = (found.display_name(&existing.name), quote_if_needed(&existing.name));
        let new = quote_if_needed(&format!("{}_json", existing.name)).to_string();
        return Err(refusal!(ReadsUnconverted { column, from, to, name, new }));
    }
    Ok(())
}

/// Statements over `timestamp` work with `timestamptz`, and the other way round, so the new release need not wait for the swap.
fn after_deployment(mut drafts: Drafts) -> Drafts {
    for hazard in &mut drafts.hazards {
        if let Hazard::TypeChangesAtSwap { column, from, to } = hazard {
            *hazard = hazard!(ZoneChangesLater { column, from, to });
        }
    }
    drafts.can_follow_release_if(true)
}

/// Where there is no row, none is rewritten.
fn while_empty(rule: &mut RuleContext<'_>, change: Retyping<'_>) -> Drafts {
    let Retyping { found, existing, using, .. } = change;
    let drop_default = existing.default.as_ref().map(|_| change.alter("DROP DEFAULT"));
    // A default is not cast where the type is.
    let kept = existing.default.as_ref().filter(|_| using.is_some() && matches!(change.default, NewDefault::Kept));
    let kept = kept.and_then(|default| default.split("::").next());
    let set_default = kept.map(|default| change.alter(format!("SET DEFAULT {default}")));
    let forward = [using.and(drop_default.clone()), Some(change.forward()), set_default];
    let (old_type, column) = (change.old_type(), quote(&existing.name));
    let back = change.alter(format!("TYPE {old_type} USING {column}::text::{}", existing.data_type));
    let child = foreign_key::pointing_at_column(rule.catalog, &found.name, &existing.name).into_iter().next();
    let related = foreign_key::targets(&found.table).into_iter().chain(child.map(|key| key.of));
    let revert = [drop_default, Some(back), change.old_default()];
    let step = change.step(rule, &forward, &revert).holds_all(related, ACCESS_EXCLUSIVE);
    // A release that knows the old type only may begin to write at any moment.
    on(found, vec![found.while_empty(step.requires_understanding())])
        .with_hazard(hazard!(RollbackRewrites { table: found }))
}

fn at_once(rule: &mut RuleContext<'_>, change: Retyping<'_>) -> Drafts {
    let Retyping { found, existing, .. } = change;
    let using = match existing.nullable {
        true => "NULL".to_owned(),
        false => format!("{}::text::{}", quote(&existing.name), existing.data_type),
    };
    let back = change.alter(format!("TYPE {} USING {using}", change.old_type()));
    // A default is not cast where the type is.
    let drop_default = Some(change.alter("DROP DEFAULT"));
    let forward = match change.default {
        NewDefault::Kept => [None, Some(change.forward()), None],
        NewDefault::Dropped => [drop_default.clone(), Some(change.forward()), None],
        NewDefault::Set(value) => {
            [drop_default.clone(), Some(change.forward()), Some(change.alter(format!("SET DEFAULT {value}")))]
        }
    };
    let has_default = existing.default.is_some() || forward[2].is_some();
    let step =
        change.step(rule, &forward, &[drop_default.filter(|_| has_default), Some(back), change.old_default()]);
    if !matches!(change.default, NewDefault::Kept) {
        let value = if let NewDefault::Set(value) = change.default { Some(value) } else { None };
        fold::alter_column::set_default(rule.catalog, &found.name, NOTED_REACH, &existing.name, value);
    }
    on(change.found, vec![step.why("The table is new, so no client is blocked.")])
}

/// Every value of the old type is one of the new, bit by bit.
fn widened(rule: &mut RuleContext<'_>, change: Retyping<'_>) -> Drafts {
    let Retyping { found, existing, to, .. } = change;
    let shown = found.display_name(&existing.name);
    let is_more_precise = precision::grows(rule.target.engine, &existing.data_type, to);
    let stays =
        (conversion::is_text(&existing.data_type) || is_more_precise) && rule.may_stay_wider(found, existing);
    let revert = [Some(change.alter(format!("TYPE {}", existing.data_type))), change.old_default()];
    let step = change
        .step(rule, &[Some(change.forward())], &revert)
        .why("Every value is valid in the new type, so only the catalog changes.")
        .awaits_decision(hazard!(PreparedResultType { column: shown }))
        .swaps(Swap::InPlace);
    if stays {
        return on(found, vec![step.staying()])
            .can_follow_release_if(true)
            .with_hazard(hazard!(LengthStays { column: shown, data_type: to }))
            .with_hazard(hazard!(PreparedResultType { column: shown }));
    }
    let again = format!("({}::{})::{to}", quote(&existing.name), existing.data_type);
    // Nobody wrote the parts of a second that the server itself puts in.
    let is_moment = |default: &String| {
        ["now()", "current_timestamp", "clock_timestamp"].iter().any(|now| default.to_lowercase().contains(now))
    };
    let again = (!existing.default.as_ref().is_some_and(is_moment)).then_some(again);
    let mut fits =
        shadow::fits(found, &existing.name, &quote(&existing.name), &existing.data_type, again.as_deref());
    (fits.step.phase, fits.step.requires) = (Phase::Expand, ClientRequirement::Nothing);
    on(found, vec![step, fits])
        .can_follow_release_if(true)
        .with_hazard(hazard!(RollbackRewritesNarrower { table: found, data_type: existing.data_type }))
        .with_hazard(hazard!(PreparedResultType { column: shown }))
}

/// The name that the new column keeps, and how values are converted.
pub(super) fn ways(rule: &RuleContext<'_>, change: Retyping<'_>) -> Result<(String, Ways), Refused> {
    let Retyping { found, existing, to, using, .. } = change;
    if let Some((column, directed, _)) = rule.statement.conversion_of(&existing.name)
        && let Some(written) =
            using.filter(|using| !is_cast(&existing.name, using) && !is_same_expression(using, directed))
    {
        return Err(refusal!(TwoConversions {
            column: found.display_name(&existing.name),
            name: column,
            written,
            directed
        }));
    }
    if let Some((column, using, back)) = rule.statement.conversion_of(&existing.name) {
        if syntax::expression(using).is_some_and(|using| is_cast(&existing.name, &using)) {
            // A text that is no value of the new type gives an error, which the trigger catches. Other casts round or cut silently.
            if !conversion::is_text(&existing.data_type) || conversion::is_text(to) || conversion::is_of_time(to) {
                conversion::check(rule.catalog, found, existing, to)?;
            }
        } else if let Some(user) = dependents::relying_on_values(rule, found, &existing.name) {
            return Err(refusal!(AboutOldValues { name: user, column: found.display_name(&existing.name) }));
        }
        let called = sql::fold(column);
        let new = Column { name: called.clone(), data_type: to.to_owned(), ..existing.clone() };
        time_zone::check(rule.catalog, &found.table.columns, Some(using), to)?;
        let columns = [&[new], &found.table.columns[..]].concat();
        time_zone::check(rule.catalog, &columns, Some(back), &existing.data_type)?;
        return Ok((called, Ways { using: using.into(), back: back.into(), again: None }));
    }
    let (shown, name, plain) =
        (found.display_name(&existing.name), quote_if_needed(&existing.name), quote(&existing.name));
    if using.is_none_or(|using| is_cast(&existing.name, using)) {
        conversion::check(rule.catalog, found, existing, to)?;
    }
    let (using, back) = match using {
        Some(using) => evident(rule, existing, to, using)
            .ok_or_else(|| refusal!(NoConversionBack { column: shown, to, name, using }))?,
        None if !is_assignable(&existing.data_type, to) => {
            return Err(refusal!(NoImplicitCast { column: shown, to, name, quoted: plain }));
        }
        None if is_assignable(to, &existing.data_type) => (plain.clone(), plain.clone()),
        None => (plain.clone(), format!("{plain}::{}", existing.data_type)),
    };
    let again = Some(using.replace(&plain, &format!("(({back})::{})", existing.data_type)));
    Ok((existing.name.clone(), Ways { using, back, again }))
}

/// True when the column only gets more room, and its values stay.
pub(crate) fn only_widens(
    catalog: &Catalog,
    existing: &Column,
    to: &DataType,
    using: Option<&Expression>,
) -> bool {
    using.is_none_or(|using| is_cast(&existing.name, using))
        && conversion::widens_within_family(&existing.data_type, &types::printed(catalog, to))
}

/// True when a directive repeats an expression, with or without brackets around it.
fn is_same_expression(written: &Expression, directed: &str) -> bool {
    fn unbracketed(expression: &Expression) -> String {
        match &expression.kind {
            ExpressionKind::Parenthesized(inner) => unbracketed(inner),
            _ => expression.to_string(),
        }
    }
    syntax::expression(directed)
        .is_some_and(|directed| is_same_sql(&unbracketed(written), &unbracketed(&directed)))
}

/// True for `USING column::type` with the new type itself, as Django and Knex write it.
fn only_casts_to(catalog: &Catalog, column: &str, to: &str, using: &Expression) -> bool {
    match &using.kind {
        ExpressionKind::Cast { data_type, .. } if types::printed(catalog, data_type) != to => false,
        ExpressionKind::Parenthesized(operand) | ExpressionKind::Cast { operand, .. } => {
            only_casts_to(catalog, column, to, operand)
        }
        ExpressionKind::Name(name) => name == column,
        _ => false,
    }
}

/// True for the column itself, and for casts of it.
pub(crate) fn is_cast(column: &str, using: &Expression) -> bool {
    match &using.kind {
        ExpressionKind::Parenthesized(operand) | ExpressionKind::Cast { operand, .. } => is_cast(column, operand),
        ExpressionKind::Name(name) => name == column,
        _ => false,
    }
}

/// What a plain conversion means in the time zone that the file has set.
fn in_zone_of_file(
    rule: &RuleContext<'_>,
    Retyping { existing, to, using, .. }: Retyping<'_>,
) -> Option<Expression> {
    let is_plain = using.is_none_or(|using| is_cast(&existing.name, using)) && moves_zone(&existing.data_type, to);
    let zone = rule.statement.time_zone.as_ref().filter(|_| is_plain)?;
    syntax::expression(&format!("{} AT TIME ZONE {zone}", quote(&existing.name)))
}

/// Both ways, where USING is a plain cast or a change of the time zone.
fn evident(rule: &RuleContext<'_>, existing: &Column, to: &str, using: &Expression) -> Option<(String, String)> {
    let is_column = |one: &Expression| matches!(&one.kind, ExpressionKind::Name(name) if *name == existing.name);
    let plain = quote(&existing.name);
    let both_casts = |by: &str| (format!("{plain}{by}::{to}"), format!("{plain}{by}::{}", existing.data_type));
    match &using.kind {
        ExpressionKind::Parenthesized(inner) => evident(rule, existing, to, inner),
        ExpressionKind::Cast { data_type, .. } if types::printed(rule.catalog, data_type) != to => None,
        ExpressionKind::Cast { operand, .. } if is_column(operand) => {
            let goes_back = is_assignable(to, &existing.data_type) || is_assignable(&existing.data_type, to);
            goes_back.then(|| both_casts(""))
        }
        // By way of its text, as enums go.
        ExpressionKind::Cast { operand, .. } => {
            let ExpressionKind::Cast { operand: inner, data_type: by } = &operand.kind else { return None };
            let is_text = conversion::family(&types::printed(rule.catalog, by)) == "text";
            (is_column(inner) && is_text).then(|| both_casts("::text"))
        }
        // A zone that is not said in full may be another in each session.
        ExpressionKind::AtTimeZone { moment, zone }
            if is_column(moment) && matches!(zone.kind, ExpressionKind::Literal(_)) =>
        {
            let moved = format!("{plain} AT TIME ZONE {zone}");
            moves_zone(&existing.data_type, to).then(|| (moved.clone(), moved))
        }
        _ => None,
    }
}
