//! These engines' statements for a [`ShadowColumn`]: the column, and the keys that are carried over to it.

use crate::catalog::column::Attributes;
use crate::catalog::table::Options;
use crate::draft::Draft;
use crate::fold::mysql::schema;
use crate::name::own;
use crate::rules::mysql::column::fill;
use crate::rules::mysql::column::redefinition::Redefinition;
use crate::rules::mysql::dialect::{RuleContext, TableInfo};
use crate::rules::mysql::lock::{Algorithm, EXCLUSIVE};
use crate::rules::mysql::{column, constraint, sync};
use crate::rules::strategy::backfill;
use crate::rules::strategy::shadow_column::ShadowColumn;
use crate::rules::strategy::unknown_objects::{self, KnownObjects};
use crate::wording::{Hazard, Refused, hazard, refusal};
use lockstep_core::schema::{Column, ConstraintKind};
use lockstep_core::step::{Assertion, Phase, RowWrite};
use lockstep_sql::mysql::column::NewColumn;
use lockstep_sql::mysql::key::{ForeignKey, Key};
use lockstep_sql::mysql::text::{includes, mentions, same};

/// A column beside another one.
#[derive(Clone)]
pub(crate) struct Shadow<'a> {
    /// The column that comes, as long as both are there: it may be NULL, and its default tells a value that was left out from NULL.
    pub(crate) new: NewColumn,
    /// The same, for messages.
    pub(crate) shown: String,
    /// What fills it, over the columns of the row.
    pub(crate) using: &'a str,
    /// Which rows still need it.
    pub(crate) only_where: String,
    /// What keeps both in step.
    pub(crate) triggers: &'a sync::Triggers,
    /// Keys that it gets.
    pub(crate) keys: Keys,
    /// The other column, where the server moves it to the present time by then.
    pub(crate) moving: Option<&'a str>,
}

impl Shadow<'_> {
    /// The steps that make the column, all of its rows filled and everything on it.
    pub(crate) fn build(self, rule: &RuleContext<'_>, found: &TableInfo) -> Result<ShadowColumn, Refused> {
        let Self { new, shown, using, only_where, triggers, keys, moving } = self;
        let mut make = vec![rule.add_column(found, &NewColumn { default: None, ..new.clone() })];
        let default = new.default.as_ref().map(|default| column::set_default(rule.target.engine, &new, default));
        make.extend(default.map(|clause| rule.alter(found, clause, Algorithm::Instant)));
        let (early, keys) = keys.by_urgency();
        make.extend(early.adding(rule, found));
        make.extend(triggers.create.clone());
        let unmake =
            [triggers.drop.clone(), early.dropping(rule, found), vec![rule.drop_column(found, &new.name)]]
                .concat();
        let why = "The new column is added next to the old column; triggers keep the two in sync.";
        let add = found.ddl(format!("add {shown}"), Phase::Expand, make, unmake).why(why);
        let mut add = rule.with_room_for_versions(add.scaffolding().unmerged(), &found.name);
        for key in &early.foreign {
            add = add.holds(&key.target, EXCLUSIVE).goes_through(found.rows);
        }
        let write = RowWrite::Set(fill::set(found, &new.name, using, moving));
        let batches = found.batches(found.batch_key()?, write, Some(only_where));
        let fill = backfill::fill(found, &shown, batches).copying_if(true);
        let index = |key: &Key| {
            let (name, clauses) =
                (format!("create index {} on {found}", key.name), [key.adding(), key.dropping()]);
            let why = "The new column gets the old column's index, built online.";
            rule.altering(found, name, Phase::Validate, clauses, [Algorithm::NoCopy; 2])
                .adding(format!("index {} of {found}", key.name))
                .why(why)
        };
        let foreign = |key| constraint::trusted(rule, &found.name, key, &key.adding()).goes_through(found.rows);
        let attach = keys.indexes.iter().map(index).chain(keys.foreign.iter().map(foreign)).collect();
        let revert_guard = unknown_objects::on_new_column(rule, found, &shown, &new.name);
        Ok(ShadowColumn { shown, add, revert_guard, fill, not_null: None, attach })
    }
}

/// Keys that are carried over to another column or table.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Keys {
    pub(crate) indexes: Vec<Key>,
    pub(crate) foreign: Vec<ForeignKey>,
}

impl Keys {
    /// What is on `column`, for a column `other`.
    pub(crate) fn of(found: &TableInfo, column: &str, other: &str) -> Result<Self, Refused> {
        let mut indexes = Vec::new();
        for (name, index) in &found.table.indexes {
            let unreadable = || refusal!(UnreadableDefinition { what: format!("index {}", name) });
            let key = Key::of(index).ok_or_else(unreadable)?;
            match includes(&key.columns(), column) {
                true if key.blocks() => return Err(refusal!(IndexRebuildBlocks { name, table: found })),
                true => indexes.push(key.with_column(column, other)),
                false if key.has_expression() && mentions(&index.definition, column) => return Err(unreadable()),
                false => {}
            }
        }
        let foreign = schema::foreign_keys_on(&found.table, column).map(|key| key.with_column(column, other));
        Ok(Self { indexes, foreign: foreign.collect() })
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.indexes.is_empty() && self.foreign.is_empty()
    }

    pub(crate) fn extend(&mut self, more: Self) {
        self.indexes.extend(more.indexes);
        self.foreign.extend(more.foreign);
    }

    /// Without those that `others` has too.
    pub(crate) fn without(mut self, others: &Self) -> Self {
        self.indexes.retain(|key| !others.indexes.iter().any(|other| other.name == key.name));
        self.foreign.retain(|key| !others.foreign.iter().any(|other| other.name == key.name));
        self
    }

    /// The same keys on the column `to` in the place of `from`.
    pub(crate) fn with_column(self, from: &str, to: &str) -> Self {
        let indexes = self.indexes.into_iter().map(|key| key.with_column(from, to)).collect();
        Self { indexes, foreign: self.foreign.into_iter().map(|key| key.with_column(from, to)).collect() }
    }

    /// Those that the column needs before its first value, and those that follow the backfill. Triggers do not see what a foreign
    /// key's action writes, so a column without its own such key would fall behind.
    pub(crate) fn by_urgency(self) -> (Self, Self) {
        if self.foreign.iter().any(ForeignKey::updates_rows) {
            (self, Self::default())
        } else {
            (Self::default(), self)
        }
    }

    /// The statements that add them to a column in which every row is NULL.
    fn adding(&self, rule: &RuleContext<'_>, found: &TableInfo) -> Vec<String> {
        let indexes = self.indexes.iter().map(|key| rule.alter(found, key.adding(), Algorithm::NoCopy));
        let foreign = self.foreign.iter().flat_map(|key| constraint::unchecked(rule, &found.name, &key.adding()));
        indexes.chain(foreign).collect()
    }

    pub(crate) fn dropping(&self, rule: &RuleContext<'_>, found: &TableInfo) -> Vec<String> {
        let clauses = self.foreign.iter().map(ForeignKey::dropping).chain(self.indexes.iter().map(Key::dropping));
        clauses.map(|clause| rule.alter(found, clause, Algorithm::NoCopy)).collect()
    }

    /// The same under names of our own, for as long as theirs are taken.
    pub(crate) fn twins(&self, found: &TableInfo) -> Self {
        let twin = |name: &str| own("twin", &[&found.name, name]);
        let indexes = self.indexes.iter().map(|key| key.named(&twin(&key.name))).collect();
        Self { indexes, foreign: self.foreign.iter().map(|key| key.named(&twin(&key.name))).collect() }
    }

    /// Gives the [twins](Self::twins) these names, now that they are free.
    pub(crate) fn named(&self, rule: &RuleContext<'_>, found: &TableInfo) -> Option<Draft> {
        let (twins, mut forward, mut revert) = (self.twins(found), Vec::new(), Vec::new());
        for (twin, key) in twins.indexes.iter().zip(&self.indexes) {
            let [rename, back] = rule.rename(found, "INDEX", &twin.name, &key.name);
            forward.push(rename);
            revert.insert(0, back);
        }
        let exchange = |from: &ForeignKey, to: &ForeignKey| {
            // In one statement: while a column has two keys, each rejects what the other cascades.
            constraint::unchecked(rule, &found.name, &format!("{}, {}", from.dropping(), to.adding()))
        };
        for (twin, key) in twins.foreign.iter().zip(&self.foreign) {
            forward.extend(exchange(twin, key));
            revert.splice(0..0, exchange(key, twin));
        }
        (!forward.is_empty()).then(|| {
            let step = found.ddl(
                format!("rename the indexes and constraints of {found}"),
                Phase::Contract,
                forward,
                revert,
            );
            step.why("Indexes and constraints get their final names.").restored_at_once()
        })
    }
}

/// Asserts that the plan knows all that depends on the old column, which is called `present` when the step runs.
pub(crate) fn all_known(Redefinition { rule, found, shown, .. }: &Redefinition<'_>, present: &str) -> Assertion {
    KnownObjects::of(rule, found).only_on_column(shown, present)
}

/// With triggers on its table, a NOT NULL enum no longer gets its first label by itself.
pub(crate) fn implicit_defaults(found: &TableInfo) -> impl Iterator<Item = Hazard> {
    let has_one =
        |column: &&Column| column.data_type.starts_with("enum") && !column.nullable && column.default.is_none();
    let columns = found.table.columns.iter().filter(has_one);
    columns.map(|column| hazard!(ImplicitDefaultLost { column: found.display_name(&column.name) }))
}

/// Refuses what cannot have a shadow.
pub(crate) fn check(Redefinition { rule, found, there, shown, .. }: &Redefinition<'_>) -> Result<(), Refused> {
    if Attributes::of(there).auto_increment {
        return Err(refusal!(ShadowOfAutoIncrement { column: shown }));
    }
    if there.data_type.contains('?') {
        return Err(refusal!(UnreadableLabels { column: shown }));
    }
    rule.refuse_unless_instant(found)?;
    if schema::keys(&found.table).any(|key| key.has_expression() && mentions(&key.written(), &there.name)) {
        return Err(refusal!(ExpressionIndexBlocks { table: found }));
    }
    if there.generated.is_some() {
        return Err(refusal!(ComputedColumn { column: shown }));
    }
    if schema::is_of_key(&found.table, &there.name) {
        return Err(refusal!(ShadowOfPrimaryKey { column: shown }));
    }
    if let Some((other, key)) = pointing_at(rule, found, &there.name) {
        return Err(refusal!(ShadowOfReferenced { key: key.name, child: other, column: shown }));
    }
    mentioned_elsewhere(rule, found, &there.name)
        .map_or(Ok(()), |what| Err(refusal!(ChangeUsed { user: what, name: shown })))
}

/// True when a copy of the column can follow the key's actions by a key of its own. Two keys that share a column would reject each
/// other's cascades, and a default would tie the copy to another parent until it is filled.
pub(crate) fn can_follow(key: &ForeignKey, column: &Column) -> bool {
    key.columns.len() == 1 && column.default.as_ref().is_none_or(|default| default.eq_ignore_ascii_case("null"))
}

/// A foreign key that points at the column, and its table.
pub(crate) fn pointing_at(
    rule: &RuleContext<'_>,
    found: &TableInfo,
    column: &str,
) -> Option<(String, ForeignKey)> {
    schema::foreign_keys_to(rule.catalog, &found.name).find(|(_, key)| includes(&key.target_columns, column))
}

/// A view, trigger, check, default or computed column that uses the column.
pub(crate) fn mentioned_elsewhere(rule: &RuleContext<'_>, found: &TableInfo, column: &str) -> Option<String> {
    let table = &found.table;
    let uses = |text: Option<&str>| text.is_some_and(|text| mentions(text, column));
    let others = || table.columns.iter().filter(|known| !same(&known.name, column));
    let computed = others().find(|known| uses(Attributes::of(known).check) || uses(known.generated.as_deref()));
    let default = others().find(|known| uses(known.default.as_deref()));
    let mut checks = table.constraints.iter().filter(|(_, known)| known.kind == ConstraintKind::Check);
    let check = checks.find(|(_, known)| mentions(&known.definition, column));
    let trigger = table.triggers.iter().find(|(_, text)| mentions(text, column));
    let partition = Options::of(table).partitioning.filter(|by| mentions(by.text, column));
    computed
        .map(|known| found.display_name(&known.name))
        .or_else(|| default.map(|known| format!("the default of {}", found.display_name(&known.name))))
        .or_else(|| check.map(|(name, _)| format!("check {name}")))
        .or_else(|| trigger.map(|(name, _)| format!("trigger {name}")))
        .or_else(|| partition.map(|_| "the partitioning".to_owned()))
        .or_else(|| used_by(rule, &found.name, Some(column)))
}

/// A view, routine, event or another table's trigger that uses the table, and the column of it.
pub(crate) fn used_by(rule: &RuleContext<'_>, table: &str, column: Option<&str>) -> Option<String> {
    let uses = |text: &str| mentions(text, table) && column.is_none_or(|column| mentions(text, column));
    let objects = rule.catalog.schema.objects.iter().find_map(|(kind, objects)| {
        objects.iter().find(|(_, text)| uses(text)).map(|(name, _)| format!("{kind} {name}"))
    });
    let others = rule.catalog.schema.tables.iter().filter(|(name, _)| *name != table);
    let mut triggers = others.flat_map(|(_, table)| &table.triggers);
    objects.or_else(|| triggers.find(|(_, text)| uses(text)).map(|(name, _)| format!("trigger {name}")))
}
