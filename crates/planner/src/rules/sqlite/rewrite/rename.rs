//! A rename, and how statements that follow it would have been written before it. Where a word could mean something else, they have no
//! such form.

use super::rebuilding;
use crate::catalog::Catalog;
use crate::fold::sqlite::lookup::{column_of, named};
use crate::name::quote;
use crate::rules::sqlite::table::copy::Value;
use crate::rules::sqlite::table::rebuild_script::Rebuild;
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_core::schema::Table;
use lockstep_sql::sqlite::dml::{Write, WriteRows};
use lockstep_sql::sqlite::table::{AlterTable, Alteration};
use lockstep_sql::sqlite::text::{mentions, tokens, uses};
use lockstep_sql::token::{Reader, Token, verbatim};
use lockstep_sql::{Kind, sqlite};

/// The keywords that a column can follow.
const BEFORE_COLUMN: &str =
    "and between by case distinct else glob having is like not on or select set then when where";

/// `ALTER TABLE ... RENAME`.
pub(super) enum Rename {
    Table { from: String, to: String },
    Column(ColumnRename),
}

pub(super) struct ColumnRename {
    pub(super) table: String,
    pub(super) from: String,
    pub(super) to: String,
}

impl Rename {
    /// `None` also for a statement with a directive.
    pub(super) fn of(statement: &ScriptStatement) -> Option<Self> {
        let sqlite::Statement::AlterTable(AlterTable { table, action }) = statement.sqlite()? else { return None };
        match action {
            _ if !statement.directives.is_empty() => None,
            Alteration::RenameTo(to) => Some(Self::Table { from: table.clone(), to: to.clone() }),
            Alteration::RenameColumn(names) => Some(Self::Column(ColumnRename {
                table: table.clone(),
                from: names.from.clone(),
                to: names.to.clone(),
            })),
            Alteration::AddColumn(_) | Alteration::DropColumn(_) | Alteration::Constraint(_) => None,
        }
    }

    pub(super) fn table_before(&self) -> &str {
        let (Self::Table { from: table, .. } | Self::Column(ColumnRename { table, .. })) = self;
        table
    }

    pub(super) fn table_after(&self) -> &str {
        let (Self::Table { to: table, .. } | Self::Column(ColumnRename { table, .. })) = self;
        table
    }

    /// True when it gives a column a name that is taken in this catalog.
    pub(super) fn reuses_name(&self, catalog: &Catalog) -> bool {
        matches!(self, Self::Column(ColumnRename { table, to, .. }) if has_column(catalog, table, to))
    }

    /// The statements of one rule with the old name. `after` is the catalog after them.
    pub(super) fn undo_in(
        &self,
        statements: &[ScriptStatement],
        rebuild: Option<Rebuild>,
        after: &Catalog,
    ) -> Option<Vec<ScriptStatement>> {
        let (name, table) = named(&after.schema.tables, self.table_after())?;
        let each = |undo: &dyn Fn(&ScriptStatement) -> Option<String>| -> Option<Vec<ScriptStatement>> {
            statements.iter().map(|one| Some(one.with_sql(Engine::Sqlite, &undo(one)?))).collect()
        };
        match (self, rebuild.filter(|rebuild| rebuild.table == *name)) {
            (Self::Table { from, to }, _) => each(&|statement| with_old_table(statement, from, to)),
            (Self::Column(rename), _) if column_of(table, &rename.to).is_none() => None,
            (Self::Column(rename), Some(rebuild)) => rename.undo_in_rebuild(statements, &rebuild, table),
            (Self::Column(rename), None) => each(&|statement| rename.undo_in_statement(statement, after)),
        }
    }
}

fn has_column(catalog: &Catalog, table: &str, column: &str) -> bool {
    named(&catalog.schema.tables, table).is_some_and(|(_, table)| column_of(table, column).is_some())
}

fn with_old_table(statement: &ScriptStatement, old: &str, new: &str) -> Option<String> {
    let mut tokens = Some(tokens(&statement.sql)).filter(|tokens| !mentions(tokens, old))?;
    let is_index = matches!(statement.sqlite()?, sqlite::Statement::CreateIndex(_));
    for at in positions(&tokens, new) {
        let follows = |words: &[&str]| {
            at.checked_sub(words.len())
                .is_some_and(|start| Reader::new(&tokens[start..]).is_word(&words.join(" ")))
        };
        let is_table =
            ["from", "into", "join", "references", "table", "update"].iter().any(|word| follows(&[word]))
                || follows(&["rename", "to"])
                || (is_index && follows(&["on"]))
                || Reader::new(&tokens[at + 1..]).is_symbol(".");
        if !is_table || follows(&["distinct", "from"]) {
            return None;
        }
        tokens[at] = tokens[at].renamed(old);
    }
    Some(verbatim(&tokens))
}

fn positions(tokens: &[Token], name: &str) -> Vec<usize> {
    (0..tokens.len()).filter(|at| tokens[*at].names(name)).collect()
}

/// True when the name at this position stands where a column does, and not a type, a function, an alias or a keyword.
fn is_column_at(tokens: &[Token], at: usize) -> bool {
    let leads = |before: &Token| match before.kind {
        Kind::Symbol => !before.is_symbol(")"),
        _ => BEFORE_COLUMN.split(' ').any(|word| before.is_word(word)),
    };
    let next = Reader::new(&tokens[at + 1..]);
    tokens[..at].last().is_none_or(leads) && !next.is_symbol("(") && !next.is_symbol(".")
}

/// The table, if the position is in the list of `keyword table (columns)`.
fn listed_for<'a>(tokens: &'a [Token], at: usize, keyword: &str) -> Option<&'a Token> {
    let open = tokens[..at].iter().rposition(|token| !token.is_name() && !token.is_symbol(","))?;
    let [.., word, table, bracket] = &tokens[..=open] else { return None };
    (word.is_word(keyword) && bracket.is_symbol("(")).then_some(table)
}

impl ColumnRename {
    pub(super) fn sql(&self) -> String {
        format!("ALTER TABLE {} RENAME COLUMN {} TO {}", quote(&self.table), quote(&self.from), quote(&self.to))
    }

    pub(super) fn reversed(&self) -> Self {
        Self { table: self.table.clone(), from: self.to.clone(), to: self.from.clone() }
    }

    /// For a definition of the table `owner`, or of one of its columns or indexes.
    pub(super) fn undo_in_definition(&self, sql: &str, owner: &str) -> Option<String> {
        let mut tokens = tokens(sql);
        let is_meant = |at: &usize| match listed_for(&tokens, *at, "references") {
            Some(parent) => parent.names(&self.table),
            None => owner.eq_ignore_ascii_case(&self.table) && is_column_at(&tokens, *at),
        };
        if positions(&tokens, &self.from).iter().any(is_meant) {
            return None;
        }
        for at in Vec::from_iter(positions(&tokens, &self.to).into_iter().filter(is_meant)) {
            tokens[at] = tokens[at].renamed(&self.from);
        }
        Some(verbatim(&tokens))
    }

    /// For an expression over a row of the table.
    pub(super) fn undo_in_value(&self, Value { column, expression }: &Value) -> Option<Value> {
        let column = if column.eq_ignore_ascii_case(&self.to) { &self.from } else { column }.clone();
        let expression = match (uses(expression, &self.to), uses(expression, "select")) {
            (_, true) => return None,
            (true, false) => self.undo_in_definition(expression, &self.table)?,
            (false, false) => expression.clone(),
        };
        Some(Value { column, expression })
    }

    /// For the statements of a rebuild that gives `table`.
    pub(super) fn undo_in_rebuild(
        &self,
        statements: &[ScriptStatement],
        rebuild: &Rebuild,
        table: &Table,
    ) -> Option<Vec<ScriptStatement>> {
        if !table.triggers.is_empty() || statements.iter().any(|one| !one.directives.is_empty()) {
            return None;
        }
        let mut table = table.clone();
        for index in table.indexes.values_mut() {
            index.definition = self.undo_in_definition(&index.definition, &self.table)?;
        }
        let definition = self.undo_in_definition(&rebuild.definition, &self.table)?;
        let values: Vec<Value> =
            rebuild.values.iter().map(|value| self.undo_in_value(value)).collect::<Option<_>>()?;
        rebuilding(&statements[0], &rebuild.table, &table, Some(&definition), &values)
    }

    fn undo_in_statement(&self, statement: &ScriptStatement, catalog: &Catalog) -> Option<String> {
        let sql = &statement.sql;
        if !uses(sql, &self.table) {
            return Some(sql.clone());
        }
        match statement.sqlite()? {
            _ if has_column(catalog, &self.table, &self.from) => None,
            sqlite::Statement::CreateTable(create) => self.undo_in_definition(sql, &create.object.name),
            sqlite::Statement::CreateIndex(index) => self.undo_in_definition(sql, &index.table),
            sqlite::Statement::AlterTable(alter) => self.undo_in_definition(sql, &alter.table),
            sqlite::Statement::WriteRows(write) => self.undo_in_write(sql, write, catalog),
            _ => None,
        }
    }

    fn undo_in_write(&self, sql: &str, write: &WriteRows, catalog: &Catalog) -> Option<String> {
        let mut tokens = tokens(sql);
        let is_in_scope =
            |at: &usize| listed_for(&tokens, *at, "into").is_none_or(|target| target.names(&self.table));
        let places = Vec::from_iter(positions(&tokens, &self.to).into_iter().filter(is_in_scope));

        // The query of an INSERT does not see the columns of its target.
        let is_only_target = |name: &str| {
            matches!(write.action, Write::Insert(_))
                && write.table.eq_ignore_ascii_case(name)
                && positions(&tokens, name).len() == 1
                && !["conflict", "returning"].iter().any(|word| mentions(&tokens, word))
        };
        let has_namesake = |name: &str| {
            [&self.from, &self.to].iter().any(|column| has_column(catalog, name, column))
                || catalog.objects("view").any(|(view, _)| view.eq_ignore_ascii_case(name))
                || ["json_each", "json_tree"].contains(&name.to_lowercase().as_str())
        };
        let mut others = tokens.iter().filter(|token| token.is_name() && !token.names(&self.table));
        let is_ambiguous = others.any(|other| has_namesake(&other.value) && !is_only_target(&other.value));
        let is_certain = |at: &usize| {
            is_column_at(&tokens, *at) && (!is_ambiguous || listed_for(&tokens, *at, "into").is_some())
        };
        if !places.iter().all(is_certain)
            || positions(&tokens, &self.from).iter().any(is_in_scope)
            || mentions(&tokens, "natural")
        {
            return None;
        }
        for at in places {
            tokens[at] = tokens[at].renamed(&self.from);
        }
        Some(verbatim(&tokens))
    }
}
