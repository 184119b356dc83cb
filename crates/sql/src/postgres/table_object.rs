//! Triggers, policies and rules: objects whose name is unique within their table.

use super::Error;
use super::name::QualifiedName;
use super::node::{Node, one_line};
use squawk_syntax::SyntaxKind;

/// The name of a trigger, a policy or a rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TableObject {
    /// Its own name.
    pub name: String,
    pub table: QualifiedName,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateTrigger {
    pub trigger: TableObject,
    pub or_replace: bool,
    /// The statement as written, with a schema before its table.
    pub sql: String,
    /// The same without OR REPLACE.
    pub definition: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreatePolicy {
    pub policy: TableObject,
    /// All that follows its table, as written.
    pub clauses: String,
    /// The statement as written, with a schema before its table.
    pub sql: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AlterPolicy {
    pub policy: TableObject,
    /// The name behind RENAME TO.
    pub new_name: Option<String>,
    /// All that follows its table as written, with the white space before it.
    pub change_sql: String,
}

impl TableObject {
    /// Reads `name ON table`. In the text that is passed on, the table gets its schema.
    pub(super) fn read(statement: &Node<'_>) -> Result<Self, Error> {
        let is_name = |child: &Node<'_>| !matches!(child.kind(), SyntaxKind::IF_EXISTS | SyntaxKind::OR_REPLACE);
        let name = statement.children().find(is_name).ok_or_else(|| statement.unsupported())?.name()?;
        let table = match statement.child(SyntaxKind::RULE_ON) {
            Some(event) => event.need(SyntaxKind::RELATION_NAME_REF)?,
            None => on_table(statement)?.keywords("on").first()?,
        };
        Ok(Self { name, table: table.qualify()? })
    }
}

fn on_table<'a>(statement: &Node<'a>) -> Result<Node<'a>, Error> {
    statement.child(SyntaxKind::ON_TABLE).map_or_else(|| statement.need(SyntaxKind::ON_RELATION), Ok)
}

impl CreateTrigger {
    pub(super) fn read(node: &Node<'_>) -> Result<Self, Error> {
        let trigger = TableObject::read(node)?;
        let sql = node.verbatim();
        let or_replace = node.omitted_flag(SyntaxKind::OR_REPLACE);
        Ok(Self { trigger, or_replace, sql, definition: node.verbatim() })
    }
}

impl CreatePolicy {
    pub(super) fn read(node: &Node<'_>) -> Result<Self, Error> {
        let policy = TableObject::read(node)?;
        Ok(Self { policy, clauses: one_line(&node.verbatim_after(&on_table(node)?)), sql: node.verbatim() })
    }
}

impl AlterPolicy {
    pub(super) fn read(node: &Node<'_>) -> Result<Self, Error> {
        Ok(Self {
            policy: TableObject::read(node.keywords("alter policy"))?,
            new_name: node.child(SyntaxKind::POLICY_RENAME_TO).map(|rename| rename.first()?.name()).transpose()?,
            change_sql: node.verbatim_after(&on_table(node)?),
        })
    }
}
