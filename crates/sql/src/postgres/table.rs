//! CREATE TABLE, and the bounds of partitions.

use super::Error;
use super::column::ColumnDefinition;
use super::constraint::Constraint;
use super::expression::{Expression, ExpressionKind};
use super::name::QualifiedName;
use super::node::{Node, one_line};
use squawk_syntax::SyntaxKind;

/// CREATE TABLE, without AS.
#[derive(Clone, Debug, PartialEq)]
pub struct CreateTable {
    pub name: QualifiedName,
    pub if_not_exists: bool,
    /// `TEMPORARY` or `UNLOGGED`.
    pub persistence: Persistence,
    /// The columns that the statement defines.
    pub columns: Vec<ColumnDefinition>,
    /// The constraints that stand beside no column.
    pub constraints: Vec<Constraint>,
    /// True when `LIKE` or `OF type` gives it more columns.
    pub copies_columns: bool,
    /// The tables behind INHERITS.
    pub inherits: Vec<QualifiedName>,
    /// `PARTITION OF parent FOR VALUES ...`.
    pub partition_of: Option<(QualifiedName, PartitionBound)>,
    /// What follows PARTITION BY, as written.
    pub partition_by: Option<String>,
    /// The statement as written, without IF NOT EXISTS, and with a schema before each table.
    pub sql: String,
}

/// CREATE TABLE AS, which runs as written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateTableAs {
    pub name: QualifiedName,
    pub if_not_exists: bool,
    /// `TEMPORARY` or `UNLOGGED`.
    pub persistence: Persistence,
    /// True when its query has an INSERT, UPDATE, DELETE or MERGE in it.
    pub writes_rows: bool,
    /// The statement, without `IF NOT EXISTS`.
    pub sql: String,
}

/// How long an object lasts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Persistence {
    /// Until it is dropped.
    Permanent,
    /// Its contents last until a crash.
    Unlogged,
    /// Until the session ends.
    Temporary,
}

/// The rows that belong to a partition.
#[derive(Clone, Debug, PartialEq)]
pub struct PartitionBound {
    pub values: BoundValues,
    /// `FOR VALUES ...` as written, or `DEFAULT`.
    pub sql: String,
}

/// The values of a [`PartitionBound`].
#[derive(Clone, Debug, PartialEq)]
pub enum BoundValues {
    /// `IN (...)`.
    List(Vec<Expression>),
    /// `FROM (...) TO (...)` over one column.
    Range {
        /// `None` for MINVALUE.
        from: Option<Box<Expression>>,
        /// `None` for MAXVALUE.
        to: Option<Box<Expression>>,
    },
    /// `DEFAULT`, a hash, or a range over several columns.
    Other,
}

impl CreateTable {
    pub(super) fn read(node: &Node<'_>) -> Result<Self, Error> {
        let (mut columns, mut constraints) = (Vec::new(), Vec::new());
        let mut copies_columns = node.child(SyntaxKind::OF_TYPE).is_some();
        for item in node.all(SyntaxKind::TABLE_ARG_LIST).flat_map(|list| list.children()) {
            match item.kind() {
                SyntaxKind::COLUMN => columns.push(ColumnDefinition::read(&item)?),
                SyntaxKind::LIKE_CLAUSE => copies_columns = true,
                _ => constraints.push(Constraint::read(&item, None)?),
            }
        }

        let inherits =
            node.all(SyntaxKind::INHERITS).flat_map(|list| list.children()).map(|parent| parent.qualify());
        let partition_of = |clause: Node<'_>| Ok((clause.first()?.qualify()?, PartitionBound::read(node)?));
        let partition_by = |clause: Node<'_>| {
            Ok(one_line(&clause.verbatim_of(clause.first()?.range().start..clause.range().end)))
        };
        Ok(Self {
            name: node.need(SyntaxKind::TABLE_NAME)?.qualify()?,
            if_not_exists: node.omitted_flag(SyntaxKind::IF_NOT_EXISTS),
            persistence: Persistence::read(node),
            columns,
            constraints,
            copies_columns,
            inherits: inherits.collect::<Result<_, _>>()?,
            partition_of: node.child(SyntaxKind::PARTITION_OF).map(partition_of).transpose()?,
            partition_by: node.child(SyntaxKind::PARTITION_BY).map(partition_by).transpose()?,
            sql: node.text(),
        })
    }
}

impl CreateTableAs {
    pub(super) fn read(node: &Node<'_>) -> Result<Self, Error> {
        node.accept();
        Ok(Self {
            name: node.need(SyntaxKind::TABLE_NAME)?.qualified_name()?,
            if_not_exists: node.omitted_flag(SyntaxKind::IF_NOT_EXISTS),
            persistence: Persistence::read(node),
            writes_rows: node.descendants().any(|part| {
                matches!(
                    part.kind(),
                    SyntaxKind::INSERT | SyntaxKind::UPDATE | SyntaxKind::DELETE | SyntaxKind::MERGE
                )
            }),
            sql: node.text(),
        })
    }
}

impl Persistence {
    pub(super) fn read(node: &Node<'_>) -> Self {
        if node.flag(SyntaxKind::TEMP) {
            Self::Temporary
        } else if node.flag(SyntaxKind::UNLOGGED) {
            Self::Unlogged
        } else {
            Self::Permanent
        }
    }
}

impl PartitionBound {
    /// Reads a bound as the server prints it.
    ///
    /// # Errors
    ///
    /// See [`Error`].
    pub fn parse(sql: &str) -> Result<Self, Error> {
        super::node::convert(&format!("CREATE TABLE t PARTITION OF t {sql}"), |create| {
            create.accept();
            Self::read(create)
        })
    }

    /// Reads the child that is a bound.
    pub(super) fn read(parent: &Node<'_>) -> Result<Self, Error> {
        if parent.flag(SyntaxKind::PARTITION_DEFAULT) {
            return Ok(Self { values: BoundValues::Other, sql: "DEFAULT".to_owned() });
        }
        if let Some(list) = parent.child(SyntaxKind::PARTITION_FOR_VALUES_IN) {
            return Ok(Self { values: BoundValues::List(list.expressions()), sql: list.text() });
        }
        let Some(range) = parent.child(SyntaxKind::PARTITION_FOR_VALUES_FROM) else {
            return Ok(Self {
                values: BoundValues::Other,
                sql: parent.need(SyntaxKind::PARTITION_FOR_VALUES_WITH)?.text(),
            });
        };

        let unless = |limit: &str, value: &Expression| {
            Some(Box::new(value.clone()))
                .filter(|value| !matches!(&value.kind, ExpressionKind::Name(name) if name == limit))
        };
        let (from, to) =
            (range.need(SyntaxKind::PARTITION_FROM_VALUES)?, range.need(SyntaxKind::PARTITION_TO_VALUES)?);
        let values = match (from.expressions().as_slice(), to.expressions().as_slice()) {
            ([from], [to]) => BoundValues::Range { from: unless("minvalue", from), to: unless("maxvalue", to) },
            _ => BoundValues::Other,
        };
        Ok(Self { values, sql: range.text() })
    }
}
