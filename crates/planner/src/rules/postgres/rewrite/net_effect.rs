//! Leaves out what a later statement takes back, unless a statement in between may depend on it.

use super::{alter_table, dropped_index, replaced, single_action};
use crate::catalog::Catalog;
use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::lex;
use crate::script::{Directive, ScriptStatement};
use lockstep_sql::postgres::{self as sql, ColumnChange, ConstraintRule, ObjectKind, TableAction};
use lockstep_sql::token::{Reader, verbatim};

/// What a statement does that a later one can take back.
#[derive(Clone, Copy)]
enum Passing<'a> {
    Default(&'a str),
    NoDefault(&'a str),
    Nullable(&'a str),
    NotNull(&'a str),
    Constraint(&'a str),
    Index(&'a str),
}

/// The statements that are left.
pub(super) fn of(mut statements: Vec<ScriptStatement>, catalog: &Catalog) -> Vec<ScriptStatement> {
    let mut is_kept = vec![true; statements.len()];
    for at in 0..statements.len() {
        if let Some((optional, offset)) = optional_at_once(&statements[at..]) {
            (statements[at], is_kept[at + offset]) = (optional, false);
        }
    }
    for (at, statement) in statements.iter().enumerate() {
        let Some((table, passing)) = Passing::of(statement).filter(|_| is_kept[at]) else { continue };
        let mut later = statements.iter().enumerate().skip(at + 1).filter(|(other, _)| is_kept[*other]);
        let mut passes_update = false;
        let found = later.find(|(_, later)| {
            let is_update = matches!(passing, Passing::NoDefault(_)) && is_update_without_defaults(later);
            passes_update |= is_update;
            !is_update && (passing.is_ended_by(&table, later) || passing.may_matter_to(&table, later))
        });
        let Some((end, ending)) = found.filter(|(_, later)| passing.is_ended_by(&table, later)) else { continue };
        match passing {
            // A trigger of that UPDATE may insert rows, whose values count unless the column goes.
            _ if passes_update && !matches!(single_action(ending), Some((_, TableAction::DropColumn { .. }))) => {}
            // Otherwise the old release's inserts may need it until the finish.
            Passing::Default(column) if !is_always_written(catalog, &table, column) => {}
            // Within one file, a constraint that comes and goes is there to check the rows.
            Passing::Constraint(_) | Passing::Index(_) if ending.line.file == statement.line.file => {}
            Passing::Constraint(_) | Passing::Index(_) => (is_kept[at], is_kept[end]) = (false, false),
            _ => is_kept[at] = false,
        }
    }
    statements.into_iter().zip(is_kept).filter_map(|(statement, is_kept)| is_kept.then_some(statement)).collect()
}

fn is_always_written(catalog: &Catalog, table: &Name, column: &str) -> bool {
    let mut columns = catalog.schema.tables.get(&table.key()).into_iter().flat_map(|table| &table.columns);
    columns.any(|known| known.name == column && !known.nullable && known.default.is_none())
}

fn is_update_without_defaults(statement: &ScriptStatement) -> bool {
    matches!(statement.parsed(), Some(sql::Statement::Update(_)))
        && !lex(&statement.sql).iter().any(|token| token.is_word("default"))
}

/// When the first statement adds a NOT NULL column with a default, and a later one allows NULL: the first without NOT NULL, and the position
/// of the other.
fn optional_at_once(statements: &[ScriptStatement]) -> Option<(ScriptStatement, usize)> {
    let (table, TableAction::AddColumn { column, if_not_exists: false, .. }) = single_action(&statements[0])?
    else {
        return None;
    };
    let may_tell =
        |later: &ScriptStatement| !is_plain_definition(later) || may_use_column(later, &table, &column.name);
    let at = 1 + statements[1..].iter().position(may_tell)?;
    let (other, TableAction::AlterColumn { column: name, change: ColumnChange::DropNotNull }) =
        single_action(&statements[at])?
    else {
        return None;
    };
    let mut tokens = lex(&statements[0].sql);
    let not_null =
        Reader::new(&tokens).find(&["not null default"]).filter(|_| other == table && *name == column.name)?;
    tokens.drain(not_null..not_null + 2);
    Some((replaced(&statements[0], &verbatim(&tokens))?, at))
}

/// True for DDL that runs no code, and after which tables have the names that they had.
pub(super) fn is_plain_definition(statement: &ScriptStatement) -> bool {
    let moves = |action: &TableAction| matches!(action, TableAction::Rename(_) | TableAction::SetSchema(_));
    let is_plain = match statement.parsed() {
        Some(sql::Statement::AlterTable(alter)) => !alter.actions.iter().any(moves),
        Some(sql::Statement::DropObjects(drop)) => {
            drop.kind == ObjectKind::Index || (drop.kind == ObjectKind::Type && !drop.cascade)
        }
        Some(sql::Statement::CreateObject(create)) => {
            matches!(create.definition, sql::Definition::Enum(_)) && !create.or_replace
        }
        Some(sql::Statement::CreateTable(_) | sql::Statement::CreateIndex(_)) => true,
        _ => false,
    };
    is_plain && statement.directives.is_empty()
}

pub(super) fn may_use_column(statement: &ScriptStatement, table: &Name, column: &str) -> bool {
    let tokens = lex(&statement.sql);
    let names = |name: &str| tokens.iter().any(|token| token.names(name));
    names(&table.name) && (names(column) || matches!(statement.parsed(), Some(sql::Statement::CreateTable(_))))
}

impl<'a> Passing<'a> {
    /// With its table.
    fn of(statement: &'a ScriptStatement) -> Option<(Name, Self)> {
        if let sql::Statement::CreateIndex(create) = statement.parsed()? {
            let name =
                create.name.as_ref().filter(|_| !create.if_not_exists && statement.directives.is_empty())?;
            return Some((Name::of(&create.table), Self::Index(name)));
        }
        let (table, action) = single_action(statement)?;
        let passing = match action {
            TableAction::AlterColumn { column, change: ColumnChange::SetDefault(_) } => Self::Default(column),
            TableAction::AlterColumn { column, change: ColumnChange::DropDefault } => Self::NoDefault(column),
            TableAction::AlterColumn { column, change: ColumnChange::DropNotNull } => Self::Nullable(column),
            TableAction::AlterColumn { column, change: ColumnChange::SetNotNull } => Self::NotNull(column),
            TableAction::AddConstraint(added) if is_plain(&added.rule) => Self::Constraint(added.name.as_ref()?),
            _ => return None,
        };
        Some((table, passing))
    }

    fn is_ended_by(self, table: &Name, later: &ScriptStatement) -> bool {
        if let Self::Index(name) = self {
            return dropped_index(later).is_some_and(|(index, _)| index == table.beside(name));
        }
        let Some((_, action)) = single_action(later).filter(|(other, _)| other == table) else { return false };
        match (self, action) {
            (Self::NoDefault(own), TableAction::AlterColumn { column, change: ColumnChange::SetDefault(_) })
            | (Self::Default(own), TableAction::AlterColumn { column, change: ColumnChange::DropDefault })
            | (Self::Nullable(own), TableAction::AlterColumn { column, change: ColumnChange::SetNotNull })
            | (Self::NotNull(own), TableAction::AlterColumn { column, change: ColumnChange::DropNotNull })
            | (Self::NoDefault(own) | Self::NotNull(own), TableAction::DropColumn { column, .. }) => own == column,
            (Self::Constraint(own), TableAction::DropConstraint { name, cascade: false, .. }) => own == name,
            _ => false,
        }
    }

    fn may_matter_to(self, table: &Name, later: &ScriptStatement) -> bool {
        let tokens = lex(&later.sql);
        let names = |name: &str| tokens.iter().any(|token| token.names(name));
        if later.says(&Directive::Opaque)
            || matches!(self, Self::Constraint(name) | Self::Index(name) if names(name))
        {
            return true;
        }
        if let Some(alter) = alter_table(later).filter(|alter| Name::of(&alter.table) == *table) {
            return alter.actions.iter().any(|action| self.may_matter_to_action(action));
        }
        match later.parsed() {
            Some(sql::Statement::CreateIndex(_) | sql::Statement::Comment(_)) => false,
            Some(sql::Statement::DropObjects(drop)) if drop.kind == ObjectKind::Index => false,
            Some(
                sql::Statement::CreateTable(_) | sql::Statement::AlterTable(_) | sql::Statement::CreateObject(_),
            ) => names(&table.name),
            _ => true,
        }
    }

    fn may_matter_to_action(self, action: &TableAction) -> bool {
        let is_object = matches!(self, Self::Constraint(_) | Self::Index(_));
        match action {
            TableAction::AlterColumn { column, change } => match change {
                ColumnChange::SetType { .. } | ColumnChange::SetCollatedType { .. } => {
                    matches!(self, Self::NoDefault(own) if own == column)
                }
                ColumnChange::AddIdentity(_) => true,
                _ => false,
            },
            // A foreign key may point at the table itself.
            TableAction::AddConstraint(added) => {
                !is_plain(&added.rule) || (is_object && matches!(added.rule, ConstraintRule::ForeignKey(_)))
            }
            TableAction::AddColumn { column, .. } => is_object && !column.constraints.is_empty(),
            TableAction::DropColumn { .. } => is_object,
            TableAction::DropConstraint { .. } | TableAction::ValidateConstraint(_) => false,
            _ => true,
        }
    }
}

/// True for a constraint that leaves its columns as they are.
fn is_plain(rule: &ConstraintRule) -> bool {
    matches!(
        rule,
        ConstraintRule::Check { .. }
            | ConstraintRule::ForeignKey(_)
            | ConstraintRule::Key(sql::Key { is_primary: false, .. })
    )
}
