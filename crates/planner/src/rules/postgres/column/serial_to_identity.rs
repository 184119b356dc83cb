//! `serial` becomes an identity: DROP DEFAULT, DROP SEQUENCE and ADD GENERATED of one column, in one transaction. In between, an INSERT that leaves
//! the column out would fail, and a new sequence would give numbers that are taken.

use crate::catalog::column::Generation;
use crate::draft::Drafts;
use crate::name::{self, quote as q};
use crate::rules::postgres::column::{self, Identity, New, identity_change};
use crate::rules::postgres::dialect::{Found, Rule, literal};
use crate::rules::postgres::table_name::Name;
use crate::rules::postgres::{sync, undo_log};
use crate::rules::rule::{Planned, on};
use crate::script::{Kind, Statement};
use lockstep_core::step::Phase;
use sqlparser::ast::{AlterColumnOperation, AlterTableOperation, ObjectName, ObjectType, Statement as Ast};

/// What the statements say, in whatever order.
#[derive(Default)]
struct Said<'a> {
    table: Option<&'a ObjectName>,
    column: Option<String>,
    drops_default: bool,
    drops: Option<&'a ObjectName>,
    identity: Option<Identity>,
}

impl<'a> Said<'a> {
    /// False when the statement is about something else.
    fn take(&mut self, statement: &'a Statement) -> bool {
        let Kind::Parsed(parsed) = &statement.kind else { return false };
        match &**parsed {
            Ast::Drop { object_type: ObjectType::Sequence, names, cascade: false, .. } => {
                let is_first = self.drops.is_none() && names.len() == 1;
                self.drops = names.first();
                is_first
            }
            Ast::AlterTable(alter) => {
                let is_same = self.table.is_none_or(|table| *table == alter.name);
                self.table = Some(&alter.name);
                is_same && alter.operations.iter().all(|operation| self.alter(operation))
            }
            _ => false,
        }
    }

    fn alter(&mut self, operation: &AlterTableOperation) -> bool {
        let AlterTableOperation::AlterColumn { column_name, op } = operation else { return false };
        let column = name::meant(column_name);
        let is_same = self.column.as_ref().is_none_or(|known| *known == column);
        self.column = Some(column);
        match op {
            AlterColumnOperation::DropDefault => self.drops_default = true,
            AlterColumnOperation::AddGenerated { generated_as, sequence_options } if self.drops_default => {
                self.identity = Some(Identity::read(generated_as.as_ref(), sequence_options.as_deref()));
            }
            _ => return false,
        }
        is_same
    }
}

/// What to do for the statements that say so, and how many they are. `None`: none of them begins here.
pub(crate) fn plan(rule: &mut Rule<'_>, rest: &[Statement]) -> Option<(usize, Planned)> {
    let mut said = Said::default();
    let length = rest.iter().take(3).position(|statement| {
        let goes_on = said.take(statement);
        !goes_on || (said.identity.is_some() && said.drops.is_some())
    })? + 1;
    let (table, column, identity) = (said.table?, said.column?, said.identity?);
    let found = rule.found(table).ok().filter(|found| !found.is_new)?;
    let known = found.column(&column).ok()?.clone();
    let sequence = Name::of(said.drops?).ok()?;
    let default = format!("nextval('{sequence}'::regclass)");
    let options = rule.catalog.sequence(&sequence.key())?.options();
    (known.default == Some(default))
        .then(|| (length, Ok(changed(rule, &found, &known, (&sequence, &options), &identity))))
}

fn changed(
    rule: &mut Rule<'_>,
    found: &Found,
    known: &lockstep_core::schema::Column,
    (sequence, options): (&Name, &str),
    identity: &Identity,
) -> Drafts {
    let (table, column) = (found.sql(), q(&known.name));
    let alter = |change: &str| format!("ALTER TABLE {table} ALTER COLUMN {column} {change}");
    let theirs = format!(
        "pg_catalog.pg_get_serial_sequence({}, {})::pg_catalog.regclass",
        literal(&table),
        literal(&known.name)
    );
    let old = format!("{}::pg_catalog.regclass", literal(&sequence.sql()));
    // The number is read while the table is locked, and given once more.
    let moved = |from: &str, to: &str, statements: &[String]| {
        let body = format!(
            "\nDECLARE\n  next bigint := pg_catalog.nextval({from});\nBEGIN\n  {};\n  PERFORM pg_catalog.setval({to}, next, false);\nEND ",
            statements.join(";\n  ")
        );
        sync::do_block(&body)
    };
    let drop = format!("DROP SEQUENCE {}", sequence.sql());
    let (mut forward, restore) = undo_log::keeping(rule, &drop).unzip();
    let forward = forward.get_or_insert_default();
    // Clients that write the column go on doing so until they know.
    let at_first = Identity { generation: Generation::ByDefault, options: identity.options.clone() };
    forward
        .extend([alter("DROP DEFAULT"), moved(&old, &theirs, &[drop, alter(&format!("ADD {}", at_first.sql()))])]);
    let new = New { name: known.name.clone(), data_type: known.data_type.clone(), ..New::default() };
    let (create, next, owned) = column::numbers(sequence, found, &new, &format!(" {options}"));
    let lock = format!("LOCK TABLE {table} IN ACCESS EXCLUSIVE MODE");
    let mut revert = vec![
        lock,
        moved(&theirs, &old, &[alter("DROP IDENTITY"), create]),
        alter(&format!("SET DEFAULT {next}")),
        owned,
    ];
    revert.extend(restore);
    let shown = found.shown(&known.name);
    let step = found
        .ddl(format!("identity of {shown}"), Phase::Expand, std::mem::take(forward), revert)
        .why("The identity goes on where the sequence stopped: the server changes its catalog only.");
    let mut steps = vec![step];
    if identity.generation == Generation::Always {
        steps.extend(identity_change::kind(found, &known.name, Generation::Always));
    }
    rule.edit_column(found, &known.name, |mine| mine.default = None);
    rule.catalog.drop_object("sequence", &sequence.key());
    identity_change::note(rule, found, known, identity.generation);
    on(found, steps)
}
