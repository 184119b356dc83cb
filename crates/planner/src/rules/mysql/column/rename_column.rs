//! RENAME COLUMN: both names work until every client uses the new one.

use crate::catalog::column::Attributes;
use crate::catalog::table::Options;
use crate::draft::{Draft, Drafts, Finish, Role, add_missing, assertion, one_by_one};
use crate::fold::mysql::column::{change_column, in_catalog, rename_column};
use crate::fold::mysql::schema;
use crate::name::joined;
use crate::rules::mysql::column::misfits::Seal;
use crate::rules::mysql::column::redefinition::Redefinition;
use crate::rules::mysql::column::shadow::{self, Keys, Shadow};
use crate::rules::mysql::column::{self, as_written, second_key, types};
use crate::rules::mysql::dialect::{Mysql, RuleContext, TableInfo, bare};
use crate::rules::mysql::lock::{Algorithm, COPY};
use crate::rules::mysql::sync;
use crate::rules::rule::{Planned, on};
use crate::rules::strategy::shadow_column::{Retirement, ShadowColumn};
use crate::rules::strategy::{guard, removal, shadow_column};
use crate::script::ScriptStatement;
use crate::wording::{Hazard, Refused, hazard, refusal};
use lockstep_core::Engine;
use lockstep_core::schema::{Column, Table};
use lockstep_core::step::{Assertion, Phase};
use lockstep_sql::mysql::Statement;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::column::{NewColumn, Position};
use lockstep_sql::mysql::key::ForeignKey;
use lockstep_sql::mysql::table::AlterTable;
use lockstep_sql::mysql::text::{self, includes, mentions, quote, same};

pub(crate) fn plan(rule: &mut RuleContext<'_>, found: &TableInfo, from: &str, to: &str) -> Planned {
    let there = found.column(from)?;
    if same(from, to) {
        let [forward, revert] = rule.rename(found, "COLUMN", &there.name, to);
        let step = found.ddl(format!("rename {}", found.display_name(from)), Phase::Expand, forward, revert);
        rename_column(rule.table_mut(found), from, to);
        return Ok(on(found, vec![step.why("Column names are case-insensitive, so no client notices.")]));
    }
    beside(rule, found, there, &under_name(rule, found, there, to), [quote(&there.name), quote(to)])
}

fn under_name(rule: &RuleContext<'_>, found: &TableInfo, column: &Column, name: &str) -> NewColumn {
    let new = column::with_comment(rule.catalog, found, as_written(column));
    // The column's own check names it.
    let check = new.check.as_ref().map(|check| text::with_column(check, &column.name, &quote(name)));
    NewColumn { name: name.to_owned(), check, ..new }
}

/// The steps of this rename and of the following ones on its table, and how many they are. `None`, with the catalog unchanged, unless
/// several would each get an exact copy of their column.
pub(crate) fn together(rule: &mut RuleContext<'_>) -> Option<(usize, Drafts)> {
    let rename_of = |statement: &ScriptStatement| match statement.mysql()? {
        Statement::AlterTable(AlterTable { name, clauses, ignores_errors: false, .. })
            if let [Clause::RenameColumn { from, to }] = &clauses[..]
                && statement.directives.is_empty()
                && statement.allowed == rule.statement.allowed =>
        {
            Some((name.clone(), [from.clone(), to.clone()]))
        }
        _ => None,
    };
    let (table, _) = rename_of(rule.statement)?;
    rule.later.first().and_then(rename_of).filter(|(next, _)| *next == table)?;

    let found = rule.found(&table).ok()?;
    let (mut after, mut renames) = (rule.catalog.clone(), Vec::<[String; 2]>::new());
    for statement in [rule.statement].into_iter().chain(rule.later) {
        let Some((_, names)) = rename_of(statement).filter(|(other, _)| *other == table) else { break };
        let mut next = after.clone();
        let alone = RuleContext { catalog: &mut next, ..*rule }.plan_another(statement);
        let is_copied =
            |drafts: Drafts| drafts.steps.iter().all(|draft| draft.finish == Some(Finish::OldColumnName));
        if names.iter().any(|name| includes(renames.as_flattened(), name)) || !alone.is_ok_and(is_copied) {
            break;
        }
        renames.push(names);
        after = next;
    }

    let new = |[from, to]: &[String; 2]| {
        let old = found.column(from).ok()?;
        Some((
            old,
            NewColumn { position: Some(Position::After(old.name.clone())), ..under_name(rule, &found, old, to) },
        ))
    };
    let columns: Vec<_> = renames.iter().map(new).collect::<Option<_>>().filter(|all: &Vec<_>| all.len() > 1)?;
    let pairs = Vec::from_iter(columns.iter().map(|(old, new)| {
        Both::of(Redefinition::of(rule, &found, old, new), [quote(&old.name), quote(&new.name)])
    }));
    let drafts = plan_all(&pairs, keys_of_all(&pairs)?).ok()?;
    *rule.catalog = after;
    Some((renames.len(), drafts))
}

/// The keys of each old column. One on several of them belongs to the first. `None` if a column needs such a key from the start.
fn keys_of_all(pairs: &[Both<'_>]) -> Option<Vec<Keys>> {
    let all: Vec<Keys> = pairs.iter().map(|pair| pair.old_keys().ok()).collect::<Option<_>>()?;
    let mut own_keys = Vec::new();
    for (at, keys) in all.iter().enumerate() {
        let own = all[..at].iter().fold(keys.clone(), Keys::without);
        let alone = all[at + 1..].iter().fold(own.clone(), Keys::without);
        let (urgent, _) = keys.clone().by_urgency();
        own_keys.push((urgent.is_empty() || alone == *keys).then_some(own)?);
    }
    Some(own_keys)
}

/// The steps for columns of one table, with the keys that each carries over. They share one backfill and one comparison.
fn plan_all(pairs: &[Both<'_>], old_keys: Vec<Keys>) -> Planned {
    let Redefinition { rule, found, .. } = pairs[0].change;
    let (mut added, mut hidden, mut retired, mut named) = (Vec::new(), Vec::new(), Vec::new(), Keys::default());
    let mut hazards = Vec::new();
    for (pair, keys) in pairs.iter().zip(old_keys) {
        let new_keys =
            pairs.iter().fold(keys.clone(), |keys, one| keys.with_column(&one.going.name, &one.coming.name));
        added.push(pair.add_new(&new_keys)?);
        let (hide, retirement) = pair.retirement(keys)?;
        hidden.extend(hide);
        retired.push(retirement);
        add_missing(
            &mut hazards,
            pair.hazards().into_iter().chain(second_key::deadlocks(&new_keys, &pair.change.shown)),
        );
        named.extend(new_keys);
    }

    let what = joined(pairs, ", ", |pair| found.display_name(&pair.coming.name));
    let names = joined(pairs, ", and in ", |pair| format!("{} and {}", pair.coming.name, pair.going.name));
    let differs = joined(pairs, " OR ", |pair| format!("NOT ({} <=> {})", quote(&pair.coming.name), pair.using));
    let are_equal = found.no_row(format!("every row has the same value in {names}"), differs);
    let compare = shadow_column::compare(&what, are_equal).goes_through(found.rows);
    let mut steps = ShadowColumn::introduce_all(added, compare, &what);
    steps.extend(pairs.iter().filter_map(Both::settled));

    // Unless the old columns are hidden, applications notice their drop.
    let are_hidden = hidden.len() == pairs.len();
    steps.extend(hidden);
    let last = Retirement::steps_of_all(retired).chain(named.named(rule, found));
    steps.extend(last.map(|draft| if are_hidden { draft.housekeeping() } else { draft }));
    for draft in steps.iter_mut().filter(|draft| draft.step.needs_approval && draft.step.phase == Phase::Contract)
    {
        draft.require(pairs.iter().filter_map(Both::seal).map(|seal| seal.check));
    }
    if pairs.iter().all(Both::is_only_renamed) {
        steps.iter_mut().for_each(|draft| draft.finish = Some(Finish::OldColumnName));
    }

    let old_names = joined(pairs, ", ", |pair| pair.change.shown.clone());
    let columns = Vec::from_iter(pairs.iter().flat_map(|pair| [&*pair.going.name, &pair.coming.name]));
    Ok(removal::of_name(found, old_names, steps).with_hazards(hazards).of_columns(&columns))
}

/// A directive says what the new form is called, and how values go to and fro.
pub(crate) fn converted(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    there: &Column,
    new: &NewColumn,
    how: [&str; 3],
) -> Planned {
    let [called, using, back] = how;
    let renames =
        vec![format!("ALTER TABLE {} RENAME COLUMN {} TO {}", found.sql(), quote(&new.name), quote(bare(called)))];
    let new = NewColumn { name: bare(called).to_owned(), ..new.clone() };
    if same(&new.name, &there.name) {
        return Err(Refused::SameNameForBothForms);
    }
    found.refuse_taken(&new.name)?;
    if let Some(key) = schema::foreign_keys_on(&found.table, &there.name).next() {
        return Err(refusal!(AboutOldValues {
            name: format!("foreign key {}", key.name),
            column: found.display_name(&there.name)
        }));
    }
    let drafts = beside(rule, found, there, &new, [format!("({using})"), format!("({back})")])?;
    let shown = found.display_name(&new.name);
    let mut hazards = vec![
        hazard!(KeepsNewName { column: shown }),
        hazard!(MisfitBecomesNull { column: shown }),
        Hazard::ConversionFailsWrites,
    ];
    hazards
        .extend(schema::is_of_unique_key(&found.table, &there.name).then(|| hazard!(KeysMerge { column: shown })));
    Ok(Drafts { follow_ups: renames, ..drafts }
        .instead_of(COPY.rewriting(found, found.rows))
        .with_hazards(hazards))
}

/// The second column `new` (as it is to be in the end), the switches, and the end of the first. `how` gives the new form, and the
/// old one, over the columns of the row.
pub(crate) fn beside(
    rule: &mut RuleContext<'_>,
    found: &TableInfo,
    there: &Column,
    new: &NewColumn,
    how: [String; 2],
) -> Planned {
    let position = new.position.clone().or_else(|| Some(Position::After(there.name.clone())));
    let placed = NewColumn { position, ..new.clone() };
    let pair = Both::of(Redefinition::of(rule, found, there, &placed), how);
    pair.refuse()?;
    let keys = pair.old_keys()?;
    let drafts = plan_all(&[pair], vec![keys])?;
    let engine = rule.target.engine;
    rule.catalog.set_column_comment(&found.name, &new.name, new.comment.clone());
    change_column(rule.table_mut(found), engine, &there.name, &NewColumn { position: None, ..new.clone() });
    Ok(drafts)
}

/// Two names of one value have one default: whoever writes the default of the one would be taken for somebody who left it out.
pub(crate) fn refuse_other_default(change: &Redefinition<'_>) -> Result<(), Refused> {
    let Redefinition { found, there, new, made, shown, .. } = change;
    let plain = |default: Option<&str>| default.unwrap_or_default().to_lowercase().replace(['(', ')', ' '], "");
    if plain(made.default.as_deref()) == plain(there.default.as_deref()) {
        return Ok(());
    }
    let clause = column::defaulting(&there.name, new.default.as_deref());
    Err(refusal!(RenameWithNewDefault { column: shown, table_sql: found.sql(), clause }))
}

/// The two columns while both are there.
struct Both<'a> {
    change: Redefinition<'a>,
    /// The new one: it may be NULL. It has its default where the triggers can tell that from a value that a client gave.
    coming: NewColumn,
    /// The old one: it may be NULL too, so that it can be left out in the end.
    going: NewColumn,
    /// What gives the new one.
    using: String,
    /// What gives the old one.
    back: String,
    /// True: they differ in nothing that matters to their values.
    is_copy: bool,
}

impl<'a> Both<'a> {
    fn of(change: Redefinition<'a>, [using, back]: [String; 2]) -> Self {
        let Redefinition { found, there, new, .. } = change;
        let loose = |column: NewColumn, keeps_default: bool| {
            let default = column.default.filter(|default| keeps_default && types::is_stable(Some(default)));
            NewColumn { not_null: false, default, on_update: None, ..column }
        };
        let position = match new.position == Some(Position::After(there.name.clone())) {
            true => Position::After(new.name.clone()),
            false => schema::position(&found.table, &there.name),
        };
        let is_copy = using == quote(&there.name) && back == quote(&new.name) && there.data_type == new.data_type;
        let stays_not_null = is_copy && new.not_null && !there.nullable && !types::is_timestamp(&new.data_type);
        let coming = loose(new.clone(), stays_not_null || (!new.not_null && there.nullable));
        let going = loose(NewColumn { position: Some(position), ..change.old() }, true);
        Self { change, coming, going, using, back, is_copy }
    }

    fn old_keys(&self) -> Result<Keys, Refused> {
        Keys::of(self.change.found, &self.going.name, &self.going.name)
    }

    /// One of the two as the copy of the other, which `using` reads.
    fn shadow<'s>(
        &self,
        column: &NewColumn,
        using: &'s str,
        triggers: &'s sync::Triggers,
        keys: Keys,
    ) -> Shadow<'s> {
        // Not those without a value only: before the triggers are there, a client gives the column its default.
        let only_where = match self.is_copy {
            true => format!("NOT {}", equal(&quote(&column.name), using, &column.data_type)),
            false => format!("NOT ({} <=> {using})", quote(&column.name)),
        };
        let shown = self.change.found.display_name(&column.name);
        Shadow { shown, new: column.clone(), using, only_where, triggers, keys, moving: None }
    }

    /// The steps that build the new column, with twins of these keys.
    fn add_new(&self, keys: &Keys) -> Result<ShadowColumn, Refused> {
        let Redefinition { rule, found, there, ref shown, .. } = self.change;
        let triggers = self.triggers();
        let mut built = self.shadow(&self.coming, &self.using, &triggers, keys.twins(found)).build(rule, found)?;
        built.add.require(self.same_default()?.into_iter().chain(self.fixed_offset()));
        built.add.require([shadow::all_known(&self.change, &there.name)]);
        second_key::await_decision(&mut built, keys, shown);
        Ok(if self.is_only_renamed() { built.sharing_its_pass() } else { built })
    }

    /// Set when a directive converts the values.
    fn seal(&self) -> Option<Seal> {
        let columns = [self.change.there, &self.change.made];
        self.is_converted().then(|| Seal::new(&self.with_both(), columns, [&self.using, &self.back]))
    }

    /// True when a statement gets the same values under the new name before and after the finish.
    fn is_only_renamed(&self) -> bool {
        let Redefinition { there, new, made, .. } = &self.change;
        self.is_copy
            && self.coming.default == new.default
            && new.on_update.is_none()
            && (made.nullable, &made.options) == (there.nullable, &there.options)
    }

    /// True when a directive says how values go.
    fn is_converted(&self) -> bool {
        self.using != quote(&self.change.there.name)
    }

    /// The table while it has both columns.
    fn with_both(&self) -> TableInfo {
        let mut found = self.change.found.clone();
        found.table.columns.push(Column { name: self.coming.name.clone(), ..self.change.there.clone() });
        found
    }

    fn refuse(&self) -> Result<(), Refused> {
        let Redefinition { rule, found, there, new, made, shown } = &self.change;
        shadow::check(&self.change)?;
        // Triggers do not see what a foreign key writes. Only an exact copy can follow that.
        let can_follow =
            |key: &ForeignKey| self.is_copy && shadow::can_follow(key, there) && shadow::can_follow(key, made);
        let is_used = |column: &&String| mentions(&self.using, column) || mentions(&self.back, column);
        for key in schema::foreign_keys(&found.table).filter(|key| key.updates_rows() && !can_follow(key)) {
            if let Some(column) = key.columns.iter().find(is_used) {
                return Err(refusal!(ShadowOfCascade { key: key.name, column: found.display_name(column) }));
            }
        }
        // What the text of a moment means goes by the time zone of the session, so no trigger can tell whether a client gave the column.
        let has_text = self.coming.default.as_ref().is_some_and(|default| !types::is_now(default));
        if has_text && types::is_timestamp(&new.data_type) {
            return Err(refusal!(TimestampDefault {
                column: shown,
                table_sql: found.sql(),
                column_sql: quote(&there.name)
            }));
        }
        let old = as_written(there);
        let mut not_null = [&old, new].into_iter().filter(|column| column.not_null);
        not_null.try_for_each(|column| {
            rule.refuse_copied_not_null(&found.display_name(&column.name), &column.data_type)
        })
    }

    /// Makes the old column invisible, and drops it later. It keeps its name: its triggers could not follow a rename in the same moment.
    fn retirement(&self, keys: Keys) -> Result<(Option<Draft>, Retirement), Refused> {
        let Redefinition { rule, found, there, new, shown, .. } = &self.change;
        let (triggers, seal) = (self.triggers(), self.seal());
        let seal = seal.as_ref();
        let moving = new.on_update.is_some().then_some(new.name.as_str());
        let mut go = Shadow { moving, ..self.shadow(&self.going, &self.back, &triggers, keys) };
        if go.new.invisible || !rule.can_hide_columns() {
            let mut retired = self.retired(go, seal)?;
            if let Some(seal) = seal {
                seal.apply(&mut retired.drop);
            }
            let why = "The column cannot be hidden first: a rollback must backfill it from the new column.";
            retired.drop = retired.drop.why(why);
            return Ok((None, retired));
        }
        go.new.invisible = true;
        let [hide, show] =
            [&go.new, &self.going].map(|old| rule.alter(found, old.modifying(), rule.catalog_only()));
        let mut hide = removal::hiding(found, shown, hide, show)
            .why("SELECT * no longer shows it. Statements that name it work until it is dropped.");
        guard::protect::<Mysql>(&mut hide, &found.name, shadow::all_known(&self.change, &there.name));
        if let Some(seal) = seal {
            seal.apply(&mut hide);
        }
        let retired = self.retired(go, seal)?;
        Ok((Some(hide), if self.is_copy { retired.of_hidden_copy() } else { retired }))
    }

    /// The steps that drop the old column. Clients can still write it, so it goes before its triggers.
    fn retired(&self, go: Shadow<'_>, seal: Option<&Seal>) -> Result<Retirement, Refused> {
        let Redefinition { rule, found, there, .. } = &self.change;
        let drop = [vec![rule.drop_column(found, &there.name)], go.triggers.drop.clone()].concat();
        let (last_keys, _) = go.keys.clone().by_urgency();
        let mut retired = go.build(rule, found)?.retire();
        retired.drop.step.forward = one_by_one(drop);
        guard::protect::<Mysql>(&mut retired.drop, &found.name, shadow::all_known(&self.change, &there.name));
        guard::prepend(&mut retired.drop, last_keys.dropping(rule, found));
        if let Some(seal) = seal {
            seal.remove(&mut retired.drop);
        }
        Ok(retired)
    }

    /// A directive must make the new default of the old one: else a client that says the new one would be taken for somebody who left it out.
    fn same_default(&self) -> Result<Option<Assertion>, Refused> {
        let (Redefinition { found, there, .. }, using, name) = (&self.change, &self.using, &self.coming.name);
        let Some(new) = self.coming.default.as_ref().filter(|_| self.is_converted()) else { return Ok(None) };
        let is_other = |column: &&Column| !same(&column.name, &there.name) && mentions(using, &column.name);
        if let Some(other) = found.table.columns.iter().find(is_other) {
            return Err(refusal!(DefaultOfSeveralColumns { column: found.display_name(name), other: other.name }));
        }
        let using = text::with_column(using, &there.name, there.default.as_deref().unwrap_or("NULL"));
        let name = format!("the default of {name} equals the converted default of {}", there.name);
        Ok(Some(assertion(name, format!("SELECT {new} AS new_default FROM DUAL WHERE NOT ({using} <=> {new})"))))
    }

    /// Where only one of the two is a timestamp: in the hour that comes twice a year, two moments have one text.
    fn fixed_offset(&self) -> Option<Assertion> {
        let [winter, summer] = ["'2024-01-15 12:00:00'", "'2024-07-15 12:00:00'"].map(|moment| {
            format!("TIMESTAMPDIFF(SECOND, {moment}, CONVERT_TZ({moment}, @@GLOBAL.time_zone, '+00:00'))")
        });
        let query = format!("SELECT @@GLOBAL.time_zone AS time_zone FROM DUAL WHERE NOT ({winter} <=> {summer})");
        let is_needed = types::is_timestamp(&self.going.data_type) != types::is_timestamp(&self.coming.data_type);
        is_needed.then(|| assertion("the server's time zone has the same offset all year", query))
    }

    /// What clients notice, and what the triggers cannot tell apart, while both columns are there.
    fn hazards(&self) -> Vec<Hazard> {
        let Redefinition { found, there, new, made, shown: old, .. } = &self.change;
        let shown = found.display_name(&new.name);
        let mut all = vec![
            hazard!(TwoFormsBreakInsert { table: found, column: shown }),
            hazard!(InsertOfBothNames { old: there.name, new: new.name }),
        ];
        let has_other_type =
            made.data_type != there.data_type && self.change.rule.statement.conversion_of(&there.name).is_none();
        all.extend(has_other_type.then(|| hazard!(WiderAfterDrop { column: shown, data_type: there.data_type })));
        all.extend(shadow::implicit_defaults(found));
        all.extend(
            (!there.nullable && there.default.is_none()).then(|| hazard!(InsertSelectNeedsName { column: old })),
        );
        all.extend((!types::is_stable(new.default.as_deref())).then(|| hazard!(OldNameIgnored { column: old })));
        let loses_null = there.nullable && there.default.is_some() && self.coming.default.is_none();
        all.extend(loses_null.then(|| hazard!(ExplicitNullLost { old, new: shown })));
        all.extend((new.default != self.coming.default).then(|| hazard!(DefaultComesLate { name: new.name })));
        all.extend(Attributes::of(there).on_update.map(|_| hazard!(TimestampMoves { old, new: shown })));
        all
    }

    /// What can stand on one of the two only, or can be so only when clients are off the old one: NOT NULL, defaults that are another for
    /// every row, what the server writes by itself.
    fn settled(&self) -> Option<Draft> {
        let Redefinition { rule, found, there, new, .. } = self.change;
        let clause = |new: &NewColumn, old: &NewColumn| format!("{}, {}", new.modifying(), old.modifying());
        let clauses = [clause(new, &self.going), clause(&self.coming, &self.change.old())];
        if clauses[0] == clauses[1] {
            return None;
        }
        let is_catalog_only = !new.not_null && there.nullable;
        let algorithm = if is_catalog_only { rule.catalog_only() } else { Algorithm::Inplace };
        let why = "No client needs the old column any more: it becomes optional, and the new column gets its final definition.";
        let name = format!("apply the final default and nullability to {}", found.display_name(&new.name));
        let mut draft = rule.altering(found, name, Phase::Contract, clauses, [algorithm; 2]);
        draft.require(new.not_null.then(|| found.no_null(&new.name)));
        // No trigger can tell a volatile default from a value that a client gave.
        let is_stable = types::is_stable(new.default.as_deref());
        (draft.step.restores_at_once, draft.step.needs_approval) = (is_catalog_only && is_stable, !is_stable);
        draft.step.skips_retention = is_stable;
        Some(draft.goes_through(found.rows.filter(|_| !is_catalog_only)).role(Role::Hiding).why(why))
    }

    /// Whichever form a client writes, the other follows.
    fn triggers(&self) -> sync::Triggers {
        let Self { change: Redefinition { rule, found, there, new: last, .. }, coming, going, .. } = self;
        let (with, outlives) = (self.with_both(), sync::OUTLIVES_COLUMN);
        let [old, new] = [going, coming].map(|column| format!("NEW.{}", quote(&column.name)));
        let [using, back] = [&self.using, &self.back].map(|expression| sync::over_row("NEW", &with, expression));
        let (mut declared, mut is_left_out) = initial(&found.table, coming, "lockstep_default");
        if last.not_null && coming.default.is_some() {
            // An ORM may write the NULL that it read before the backfill.
            is_left_out = format!("{new} IS NULL OR {is_left_out}");
        } else if last.default != coming.default && types::is_stable(last.default.as_deref()) {
            // The new column gets its default while clients can still name the old one.
            let (of_new, lacks_new) = initial(&found.table, last, "lockstep_new");
            let (of_old, lacks_old) = initial(&found.table, going, "lockstep_old");
            declared.extend([of_new, of_old]);
            is_left_out = format!("{is_left_out} OR ({lacks_new} AND {old} IS NOT NULL AND NOT ({lacks_old}))");
        }
        let agree = equal(&new, &using, &coming.data_type);
        let can_shift = sync::can_shift(rule.target.engine, &going.data_type, &coming.data_type);
        let (mut set_new, set_old) = (sync::assign(&new, &using, can_shift), sync::assign(&old, &back, can_shift));
        if self.is_converted() {
            // A misfit that could not be found again still fails the write: a query takes it for NULL, or it is what `back` makes of NULL.
            let mark = format!(
                "BEGIN SET {new} = NULL; IF {using} IS NULL OR {old} <=> {back} THEN RESIGNAL; END IF; END"
            );
            // The innermost handler wins: without its own, an old column that is dropped would count as a misfit.
            set_new = sync::attempt(&coming.data_type, &format!("BEGIN {outlives}{set_new}; END"), &mark);
        }
        let on_insert = format!(
            "BEGIN {declared}{outlives}IF {is_left_out} THEN {set_new}; ELSEIF NOT {agree} THEN {set_old}; END IF; END"
        );
        let [old_is_kept, new_is_kept] = [going, coming].map(|column| {
            let [now, before] = ["NEW", "OLD"].map(|row| sync::of_row(row, &column.name, can_shift));
            equal(&now, &before, &column.data_type)
        });
        // Rows that a backfill has not reached, and does not find again when their key changes; it goes either way. With a default, one that
        // is without a value may be so on purpose. So may one that a foreign key has cleared.
        let fill = |one, other, set| format!(" ELSEIF {one} IS NULL AND {other} IS NOT NULL THEN {set};");
        let is_cleared = schema::foreign_keys_on(&found.table, &there.name).any(|key| key.updates_rows());
        let fills = self.is_copy && coming.default.is_none() && going.default.is_none() && !is_cleared;
        let unfilled =
            if fills { fill(&new, &old, &set_new) + &fill(&old, &new, &set_old) } else { String::new() };
        // A batch may have written the same local time, but another moment: then the column that it has read is right.
        let [after_new, after_old] = match can_shift {
            true => [[&set_new, &set_old], [&set_old, &set_new]]
                .map(|[again, other]| format!("IF {agree} THEN {again}; ELSE {other}; END IF")),
            false => [format!("IF NOT {agree} THEN {set_old}; END IF"), set_new],
        };
        let on_update = format!(
            "BEGIN {outlives}IF NOT {new_is_kept} THEN {after_new}; ELSEIF NOT {old_is_kept} THEN {after_old};{unfilled} END IF; END"
        );
        sync::triggers(found, "sync", &there.name, &on_update, &on_insert)
    }
}

/// How a trigger knows that a column was left out: a declaration, and a condition on the row NEW. `0.1` is no value of a `float`, and
/// 'é' has other bytes in other characters: only a variable of the column's own type holds just what the column gets.
fn initial(table: &Table, column: &NewColumn, variable: &str) -> (String, String) {
    let (written, data_type) = (format!("NEW.{}", quote(&column.name)), &column.data_type);
    // A column that is NOT NULL and was left out reads as NULL here, too.
    let Some(default) = &column.default else { return (String::new(), format!("{written} IS NULL")) };
    let (name, digits, _) = types::parts(data_type);
    if types::is_now(default) && ["datetime", "timestamp"].contains(&name) {
        // The server gives it as many digits as the column has.
        return (String::new(), equal(&written, &format!("current_timestamp({digits})"), data_type));
    }
    let made = in_catalog(column, Engine::Mariadb, Options::of(table).collation);
    let charset = schema::collation(table, &made).filter(|_| types::is_text(data_type)).map(column::charset_of);
    let charset = charset.map(|charset| format!(" CHARACTER SET {charset}")).unwrap_or_default();
    (format!("DECLARE {variable} {data_type}{charset} DEFAULT {default}; "), equal(&written, variable, data_type))
}

/// True when two values are the same, to the byte where they are text.
fn equal(one: &str, other: &str, data_type: &str) -> String {
    if types::is_text(data_type) {
        format!("(CAST({one} AS BINARY) <=> CAST({other} AS BINARY))")
    } else {
        format!("({one} <=> {other})")
    }
}
