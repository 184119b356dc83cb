//! PostgreSQL's statements as types. The grammar is that of `squawk-syntax`, which no other crate knows.
//!
//! Every token of a statement is understood, or passed on in a field as the user wrote it, or the statement is refused: the
//! conversion notes each token that it reads, and fails with [`Error::Unsupported`] for one that is left.
//!
//! Deliberately absent: what a statement means for a given schema, and PL/pgSQL, which the server keeps as text.

mod alter_table;
mod column;
mod constraint;
mod data_type;
mod depth;
mod expression;
mod index;
mod masking;
mod name;
mod node;
mod object;
mod object_change;
mod privileges;
mod rows;
mod search_path;
mod sequence;
mod statement;
mod table;
mod table_object;
pub mod template;
#[cfg(test)]
mod tests;
mod uses;

pub use alter_table::{AlterTable, ColumnChange, ReplicaIdentity, RowSecurity, TableAction, TriggerState};
pub use column::{ColumnDefinition, Generated, Identity};
pub use constraint::{Constraint, ConstraintRule, Deferral, ForeignKey, Key};
pub use data_type::{BaseType, DataType};
pub use expression::{Expression, ExpressionKind, Literal};
pub use index::{CreateIndex, IndexKey, IndexStorage, StorageParameter};
pub use name::{DEFAULT_SCHEMA, NAME_BYTES_MAX, QualifiedName, Role, fold, quote_if_needed, truncate};
pub use object::{CreateObject, Definition, Domain, DropObjects, ObjectKind, ObjectName, Signature};
pub use object_change::{AlterObject, DomainChange, ObjectChange};
pub use privileges::{Grantees, PrivilegeObjects, PrivilegeScope, Privileges};
pub use rows::{Assignment, Delete, Insert, Query, TableWrite, TargetTable, Update, WritingQuery};
pub use search_path::{Lookup, Namespace, Unqualified, set_search_path, unqualified_names};
pub use sequence::SequenceOption;
pub use statement::{AlterPublication, AnalyzedTable, CommentTarget, ReindexTarget, Statement};
pub use table::{BoundValues, CreateTable, CreateTableAs, PartitionBound, Persistence};
pub use table_object::{AlterPolicy, CreatePolicy, CreateTrigger, TableObject};
pub use uses::{Uses, uses};

use squawk_syntax::SyntaxKind;

/// Why a text was not converted. None is retryable.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// It is not PostgreSQL's SQL.
    #[error("syntax error at {near}: {problem}")]
    Syntax {
        /// The text where the error is.
        near: String,
        /// What the parser expected.
        problem: String,
    },
    /// It is valid, but has a clause that is neither understood nor passed on.
    #[error("there is no rule for {clause}")]
    Unsupported {
        /// The beginning of the clause.
        clause: String,
    },
    /// Its syntax tree would overflow the stack.
    #[error(
        "it nests more than {} brackets, or chains more than {} words and operators",
        depth::NESTING_MAX,
        depth::DEPTH_MAX
    )]
    TooDeep,
}

/// Reads one statement.
///
/// # Errors
///
/// See [`Error`].
pub fn parse(sql: &str) -> Result<Statement, Error> {
    node::convert(sql, Statement::read)
}

/// Reads a text that is one expression.
///
/// # Errors
///
/// See [`Error`].
pub fn parse_expression(sql: &str) -> Result<Expression, Error> {
    // The line break ends a comment.
    node::convert(&format!("SELECT ({sql}\n)"), |select| {
        let target = select
            .need(SyntaxKind::SELECT_CLAUSE)?
            .keywords("select")
            .need(SyntaxKind::TARGET_LIST)?
            .need(SyntaxKind::TARGET)?;
        target.need(SyntaxKind::PAREN_EXPR)?.expression()
    })
}

/// Reads a text that is one type.
///
/// # Errors
///
/// See [`Error`].
pub fn parse_type(sql: &str) -> Result<DataType, Error> {
    node::convert(&format!("CREATE DOMAIN d AS {sql}"), |domain| {
        domain.keywords("create domain as").need(SyntaxKind::DOMAIN)?.qualified_name()?;
        domain.data_type()
    })
}
