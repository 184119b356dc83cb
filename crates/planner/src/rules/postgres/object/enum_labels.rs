//! An enum loses labels, or gets another order. The server can do neither, so each column of the type is replaced by one of a new type.
//! The columns and the names of the two types are swapped in one transaction.
//!
//! All of that follows the deployment: the old type has every label that the new release knows.

use crate::catalog::Catalog;
use crate::draft::{Draft, Drafts, Role, step, switch};
use crate::fold::postgres as fold;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::object::Object;
use crate::name::quote;
use crate::rules::postgres::column::replace_column;
use crate::rules::postgres::column::replacement::{Replacement, Ways};
use crate::rules::postgres::dialect::{RuleContext, TableInfo};
use crate::rules::postgres::swap::{self, AroundSwap};
use crate::rules::postgres::{object, undo_log};
use crate::rules::rule::Planned;
use crate::wording::Refused::{self, Unreadable};
use crate::wording::{Hazard, hazard};
use lockstep_core::schema::Column;
use lockstep_core::step::{Assertion, Phase};

/// Gives the enum these labels, which it has already. They are quoted.
pub(crate) fn replace(rule: &mut RuleContext<'_>, own: &Object, labels: &[String]) -> Planned {
    let old_labels =
        Vec::from_iter(rule.catalog.labels(&own.key()).ok_or(Unreadable)?.into_iter().map(str::to_owned));
    let lost = Vec::from_iter(old_labels.iter().filter(|label| !labels.contains(label)).cloned());
    let [coming, going] =
        ["new", "old"].map(|purpose| Object { name: own.name.beside(&own.name.own(purpose, "")), ..own.clone() });
    let definition = format!("enum {}", labels.join(", "));
    let columns = columns_of(rule.catalog, own);

    // Steps name the types, so those before the swap and those after it are planned under different names.
    let (mut early, mut late) = (rule.catalog.clone(), rule.catalog.clone());
    early.put_object("type", &coming.key(), definition.clone());
    fold::alter_object::rename_in_schema(&mut late, own, &going);
    late.put_object("type", &own.key(), definition);
    let (mut before, drafts) =
        replaced(&mut RuleContext { catalog: &mut early, ..*rule }, &columns, [own, &coming])?;
    let (mut after, _) = replaced(&mut RuleContext { catalog: &mut late, ..*rule }, &columns, [&going, own])?;

    let create = |of: &Object, labels: &[String]| format!("CREATE {} AS ENUM ({})", of.sql(), labels.join(", "));
    let mut new_type = object::expand(
        format!("create the new labels of {own}"),
        create(&coming, labels),
        coming.drop(),
        object::NOTED,
    );
    new_type.require(columns.iter().filter(|_| !lost.is_empty()).map(|column| is_unused(rule, column, &lost)));
    let (keep, restore) = undo_log::keeping(rule, &going.drop(), vec![create(&going, &old_labels)]);
    let drop = step(
        format!("drop the old labels of {own}"),
        Phase::Contract,
        [keep, vec![going.drop()]].concat(),
        restore,
    );
    let mut drop = drop.housekeeping().why("No column has the old type any more.");
    drop.step.needs_approval = false;

    let mut steps = vec![
        switch(Phase::SwitchWrites, format!("wait until no client writes old labels of {own}")),
        new_type.scaffolding(),
    ];
    steps.extend(before.before());
    steps.push(swapped([own, &coming, &going], [&before.swaps, &after.swaps]).ok_or(Unreadable)?);
    steps.extend(after.after());
    steps.push(drop);

    rule.catalog.reordered = early.reordered;
    let mut drafts = Drafts { steps, columns: None, ..drafts }.can_follow_release_if(true);
    drafts.hazards.retain(|hazard| !matches!(hazard, Hazard::TypeChangesAtSwap { .. }));
    if !old_labels.iter().filter(|label| labels.contains(label)).eq(labels) {
        drafts.warn(hazard!(LabelsMoveLater { name: own.key() }));
    }
    Ok(drafts.with_hazards(
        (!lost.is_empty()).then(|| hazard!(LabelsGoLater { name: own.key(), labels: lost.join(", ") })),
    ))
}

/// The columns of the type or of its array, without those that tables inherit.
fn columns_of(catalog: &Catalog, of: &Object) -> Vec<(Name, Column)> {
    let mut columns = Vec::new();
    for (key, table) in catalog.schema.tables.iter().filter(|(_, table)| !table.is_partition()) {
        let typed = table.columns.iter().filter(|column| column.data_type.trim_end_matches("[]") == of.key());
        columns.extend(typed.filter_map(|column| Some((Name::from_key(key)?, column.clone()))));
    }
    columns
}

/// The steps that replace the columns by ones of another type, and what else their rules say.
fn replaced(
    rule: &mut RuleContext<'_>,
    columns: &[(Name, Column)],
    [from, to]: [&Object; 2],
) -> Result<(AroundSwap, Drafts), Refused> {
    let (mut steps, mut all) = (AroundSwap::default(), Drafts::default());
    let (from, to) = (from.key(), to.key());
    for (table, column) in columns {
        // The new release uses a new table by then.
        let found = TableInfo { is_new: false, ..rule.found(table.clone())? };
        let there = found.column(&column.name)?;
        let wanted = Column {
            data_type: there.data_type.replacen(&from, &to, 1),
            default: there
                .default
                .as_ref()
                .map(|default| default.replace(&format!("::{from}"), &format!("::{to}"))),
            ..there.clone()
        };
        let [using, back] = [&wanted, there].map(|of| format!("{}::text::{}", quote(&there.name), of.data_type));
        let ways = Ways { again: Some(using.clone()), using, back };

        let mut drafts = replace_column::plan(
            rule,
            &found,
            &[Replacement { there, wanted: &wanted, ways: &ways, keeps_default: true }],
        )?;
        steps.add(std::mem::take(&mut drafts.steps)).ok_or(Unreadable)?;
        all.append(drafts);
    }
    Ok((steps, all))
}

fn is_unused(rule: &RuleContext<'_>, (table, column): &(Name, Column), labels: &[String]) -> Assertion {
    let (found, name, labels) = (rule.assumed(table.clone()), quote(&column.name), labels.join(", "));
    let condition = match column.data_type.ends_with("[]") {
        true => format!("{name}::text[] && ARRAY[{labels}]"),
        false => format!("{name}::text IN ({labels})"),
    };
    found.no_row(format!("no row has {labels} in {}", found.display_name(&column.name)), condition)
}

/// The types are renamed first in both directions, so each direction takes its statements from the plan with its names.
fn swapped([own, coming, going]: [&Object; 3], [early, late]: [&[Draft]; 2]) -> Option<Draft> {
    let rename = |from: &Object, to: &Object| from.alter(format!("RENAME TO {}", quote(&to.name.name)));
    let forward = step("", Phase::Contract, vec![rename(own, going), rename(coming, own)], Vec::new());
    let back = step("", Phase::Contract, Vec::new(), vec![rename(own, coming), rename(going, own)]);
    let swap = |(early, late): (&Draft, &Draft)| {
        let mut swap = early.clone();
        swap.step.forward = late.step.forward.clone();
        swap
    };
    let parts = Vec::from_iter([forward].into_iter().chain(early.iter().zip(late).map(swap)).chain([back]));
    let step = swap::fused(format!("swap the labels of {own}"), Phase::Contract, &parts)?;
    Some(step.role(Role::ColumnsOfType).why("The columns and the types are renamed in one transaction."))
}
