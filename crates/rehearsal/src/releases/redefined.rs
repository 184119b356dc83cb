//! The definitions that the files change, and that an answer may depend on. The copy has one version of each for both releases.

use super::definition::{bare, words};
use super::probe::Probe;
use super::{Catalog, ReleaseView};
use lockstep_core::schema::{Column, Table};
use lockstep_sql::mysql::data_type::replaces_null;
use std::collections::{BTreeMap, BTreeSet};

/// The columns whose value a write leaves to a definition that the other release or the copy does not share.
pub(super) fn columns(release: ReleaseView<'_>, copy: &Catalog, table: &str, probe: &Probe) -> Vec<String> {
    let others = [release.counterpart(table), copy.schema.tables.get(table)];
    let is_redefined = |own: &&Column| {
        let mut namesakes = others.iter().flatten().flat_map(|table| &table.columns);
        namesakes.find(|other| other.name == own.name).is_some_and(|other| {
            match probe.columns.contains(&own.name) {
                true => replaces_null(release.engine(), own) != replaces_null(release.engine(), other),
                false => {
                    (other.default != own.default && !probe.needs_stored_rows)
                        || (&other.generated, &other.options) != (&own.generated, &own.options)
                }
            }
        })
    };
    let columns = release.schema().tables[table].columns.iter();
    columns.filter(is_redefined).map(|column| column.name.clone()).collect()
}

/// Those of these columns whose default or other automatic value the files change.
pub(super) fn columns_among(
    release: ReleaseView<'_>,
    table: &str,
    names: impl Iterator<Item = String>,
) -> Vec<String> {
    let definition = |table: Option<&Table>, name: &String| {
        let column = table?.columns.iter().find(|column| column.name == *name)?;
        Some((column.default.clone(), column.generated.clone(), column.options.clone()))
    };
    let (own, other) = (release.schema().tables.get(table), release.counterpart(table));
    names.filter(|name| definition(own, name) != definition(other, name)).collect()
}

/// The triggers and functions that a write to this table may run.
pub(super) fn code_of_table(release: ReleaseView<'_>, table: &str) -> Vec<String> {
    let none = Table::default();
    let (own, other) = (&release.schema().tables[table], release.counterpart(table).unwrap_or(&none));
    let mut names = differing(&own.triggers, &other.triggers);
    let functions = objects(release, "function");
    let is_called = |function: &String| {
        let name = bare(release.engine(), function.split('(').next().unwrap_or(function));
        let mut defaults = own.columns.iter().flat_map(|column| column.default.iter().chain(&column.generated));
        defaults.any(|default| words(release.engine(), default).contains(&name))
    };
    // A trigger's function may call any other.
    names.extend(functions.into_iter().filter(|function| !own.triggers.is_empty() || is_called(function)));
    names
}

/// The view itself if the files change it, or else the views that it may read; and the functions that it may call.
pub(super) fn code_of_view(release: ReleaseView<'_>, view: &String) -> Vec<String> {
    let views = objects(release, "view");
    let views = if views.contains(view) { vec![view.clone()] } else { views };
    [views, objects(release, "function")].concat()
}

fn objects(release: ReleaseView<'_>, kind: &str) -> Vec<String> {
    let none = BTreeMap::new();
    let [own, other] = [release, release.other()].map(|one| one.schema().objects.get(kind).unwrap_or(&none));
    differing(own, other)
}

fn differing(one: &BTreeMap<String, String>, other: &BTreeMap<String, String>) -> Vec<String> {
    let names = BTreeSet::from_iter(one.keys().chain(other.keys()));
    names.into_iter().filter(|name| one.get(*name) != other.get(*name)).cloned().collect()
}
