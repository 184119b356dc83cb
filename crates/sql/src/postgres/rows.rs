//! INSERT, UPDATE, DELETE and queries.

use super::Error;
use super::expression::{Expression, ExpressionKind};
use super::name::QualifiedName;
use super::node::Node;
use crate::Write;
use squawk_syntax::SyntaxKind;

#[derive(Clone, Debug, PartialEq)]
pub struct Insert {
    /// The table that gets the rows.
    pub table: QualifiedName,
    /// `None`: all, in their order.
    pub columns: Option<Vec<String>>,
    /// The rows behind VALUES; `None` for a query.
    pub rows: Option<Vec<Vec<Expression>>>,
    /// True with ON CONFLICT or OVERRIDING USER VALUE: the new rows may be others than those written.
    pub may_differ: bool,
    /// The insert itself, and the update of `ON CONFLICT DO UPDATE`.
    pub writes: Vec<TableWrite>,
    /// The statement as written, with a schema before its table.
    pub sql: String,
}

/// The table of an UPDATE or DELETE.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TargetTable {
    pub name: QualifiedName,
    /// `ONLY`: without its partitions and heirs.
    pub is_only: bool,
    /// What the statement calls it.
    pub alias: Option<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Update {
    /// The table whose rows change.
    pub table: TargetTable,
    /// The items behind SET.
    pub assignments: Vec<Assignment>,
    /// The items behind FROM, as written.
    pub from: Vec<String>,
    /// The condition behind WHERE.
    pub condition: Option<Expression>,
    /// The RETURNING clause, as written.
    pub returning: Option<String>,
}

/// An item behind SET.
#[derive(Clone, Debug, PartialEq)]
pub struct Assignment {
    /// The columns that it changes.
    pub columns: Vec<String>,
    /// The value of one whole column. `None` for several columns, a field or an element, and for DEFAULT.
    pub value: Option<Expression>,
    /// As written.
    pub sql: String,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Delete {
    /// The table that loses rows.
    pub table: TargetTable,
    /// The items behind USING, as written.
    pub using: Vec<String>,
    /// The condition behind WHERE.
    pub condition: Option<Expression>,
    /// The RETURNING clause, as written.
    pub returning: Option<String>,
}

/// A statement that begins with SELECT or WITH. It runs as written, or not at all.
#[derive(Clone, Debug, PartialEq)]
pub enum Query {
    /// `SELECT expression`, and nothing else.
    Value(Expression),
    /// Any other SELECT, without WITH or INTO.
    Select,
    /// `WITH ... INSERT INTO table`.
    Insert(WritingQuery),
    /// `WITH ... UPDATE table`.
    Update(WritingQuery),
    /// `WITH ... DELETE FROM table`.
    Delete(WritingQuery),
    /// `WITH ... SELECT`.
    Other,
}

/// An INSERT, UPDATE or DELETE behind WITH.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WritingQuery {
    /// The table of the main statement.
    pub table: QualifiedName,
    /// Those of the main statement, then those within WITH.
    pub writes: Vec<TableWrite>,
}

/// A write of a table's rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TableWrite {
    pub table: QualifiedName,
    /// What happens to its rows.
    pub write: Write,
}

impl TableWrite {
    /// The writes of a statement that is passed on whole, and of the statements within it.
    fn read_all(statement: &Node<'_>) -> Result<Vec<Self>, Error> {
        let mut all = Vec::new();
        for node in statement.descendants() {
            let insert = |lists_columns| Write::Insert { lists_columns };
            let update = |clause: Node<'_>| assigned_columns(&clause).map(|columns| Write::Update { columns });
            let writes = match node.kind() {
                SyntaxKind::INSERT => {
                    let upsert = node.child(SyntaxKind::ON_CONFLICT_CLAUSE).map(update).transpose()?;
                    let upsert = upsert.filter(|update| *update != Write::Update { columns: Vec::new() });
                    [insert(node.child(SyntaxKind::COLUMN_TARGET_LIST).is_some())]
                        .into_iter()
                        .chain(upsert)
                        .collect()
                }
                SyntaxKind::UPDATE => vec![update(node.need(SyntaxKind::SET_CLAUSE)?)?],
                SyntaxKind::DELETE => vec![Write::Delete],
                SyntaxKind::MERGE => vec![insert(false), update(node.clone())?, Write::Delete],
                _ => continue,
            };
            let table = written_table(&node)?;
            all.extend(writes.into_iter().map(|write| Self { table: table.clone(), write }));
        }
        Ok(all)
    }
}

/// The table of an INSERT, UPDATE, DELETE or MERGE.
fn written_table(statement: &Node<'_>) -> Result<QualifiedName, Error> {
    let is_table =
        |child: &Node<'_>| matches!(child.kind(), SyntaxKind::RELATION_NAME | SyntaxKind::TABLE_RELATION_NAME);
    match statement.children().find(is_table) {
        Some(relation) => Ok(relation.relation()?.0),
        None => statement.need(SyntaxKind::RELATION_NAME_REF)?.qualified_name(),
    }
}

/// The columns that get values anywhere within a clause.
fn assigned_columns(clause: &Node<'_>) -> Result<Vec<String>, Error> {
    let targets = clause.descendants().filter(|part| part.kind() == SyntaxKind::COLUMN_TARGET);
    targets.map(|target| target.first()?.name()).collect()
}

impl Insert {
    pub(super) fn read(node: &Node<'_>) -> Result<Self, Error> {
        let rows = node.child(SyntaxKind::VALUES).filter(|values| values.children().count() == 1);
        let rows = rows.and_then(|values| values.child(SyntaxKind::ROW_LIST));
        let overrides = node.child(SyntaxKind::OVERRIDING_USER_VALUE).is_some();
        Ok(Self {
            table: node.need(SyntaxKind::RELATION_NAME_REF)?.qualify()?,
            columns: node.child(SyntaxKind::COLUMN_TARGET_LIST).map(|list| target_columns(&list)).transpose()?,
            rows: rows.map(|rows| rows.children().map(|row| row.expressions()).collect()),
            may_differ: overrides || node.child(SyntaxKind::ON_CONFLICT_CLAUSE).is_some(),
            writes: TableWrite::read_all(node)?,
            sql: node.text(),
        })
    }
}

fn target_columns(parent: &Node<'_>) -> Result<Vec<String>, Error> {
    parent.all(SyntaxKind::COLUMN_TARGET).map(|target| target.first()?.name()).collect()
}

impl Update {
    /// The columns that it assigns.
    #[must_use]
    pub fn columns(&self) -> Vec<String> {
        self.assignments.iter().flat_map(|assignment| assignment.columns.clone()).collect()
    }

    pub(super) fn read(node: &Node<'_>) -> Result<Self, Error> {
        let assignments =
            node.keywords("update").need(SyntaxKind::SET_CLAUSE)?.keywords("set").first()?.children();
        Ok(Self {
            table: TargetTable::read(node)?,
            assignments: assignments.map(|item| Assignment::read(&item)).collect::<Result<_, _>>()?,
            from: sources(node, SyntaxKind::FROM_CLAUSE),
            condition: condition(node)?,
            returning: node.child(SyntaxKind::RETURNING_CLAUSE).map(|clause| clause.text()),
        })
    }
}

impl Assignment {
    fn read(node: &Node<'_>) -> Result<Self, Error> {
        if let Some(list) = node.child(SyntaxKind::COLUMN_TARGET_LIST) {
            return Ok(Self { columns: target_columns(&list)?, value: None, sql: node.text() });
        }
        let is_whole_column = node.need(SyntaxKind::COLUMN_TARGET)?.children().count() == 1;
        let value = node.need(SyntaxKind::SET_EXPR)?.expression().ok();
        let value = value.filter(|value| is_whole_column && !matches!(value.kind, ExpressionKind::Default));
        Ok(Self { columns: target_columns(node)?, value, sql: node.text() })
    }
}

impl Delete {
    pub(super) fn read(node: &Node<'_>) -> Result<Self, Error> {
        Ok(Self {
            table: TargetTable::read(node.keywords("delete from"))?,
            using: sources(node, SyntaxKind::USING_CLAUSE),
            condition: condition(node)?,
            returning: node.child(SyntaxKind::RETURNING_CLAUSE).map(|clause| clause.text()),
        })
    }
}

impl TargetTable {
    fn read(statement: &Node<'_>) -> Result<Self, Error> {
        let (name, is_only) = statement.need(SyntaxKind::RELATION_NAME)?.relation()?;
        let alias =
            statement.child(SyntaxKind::OPTIONAL_AS_ALIAS).map(|alias| alias.keywords("as").first()?.name());
        Ok(Self { name, is_only, alias: alias.transpose()? })
    }
}

fn sources(statement: &Node<'_>, clause: SyntaxKind) -> Vec<String> {
    statement
        .all(clause)
        .flat_map(|clause| clause.keywords("from using").children())
        .map(|item| item.text())
        .collect()
}

fn condition(statement: &Node<'_>) -> Result<Option<Expression>, Error> {
    statement.child(SyntaxKind::WHERE_CLAUSE).map(|clause| clause.keywords("where").expression()).transpose()
}

impl Query {
    pub(super) fn read(node: &Node<'_>) -> Result<Self, Error> {
        node.accept();
        let writing = || Ok(WritingQuery { table: written_table(node)?, writes: TableWrite::read_all(node)? });
        Ok(match node.kind() {
            SyntaxKind::INSERT => Self::Insert(writing()?),
            SyntaxKind::UPDATE => Self::Update(writing()?),
            SyntaxKind::DELETE => Self::Delete(writing()?),
            _ if node.descendants().any(|part| part.kind() == SyntaxKind::SELECT_INTO) => Self::Other,
            _ if node.descendants().any(|part| {
                part.kind() == SyntaxKind::WITH_CLAUSE && part.range().start == node.range().start
            }) =>
            {
                Self::Other
            }
            _ => only_value(node).map_or(Self::Select, Self::Value),
        })
    }
}

/// The expression at the end of a chain of only children: statement, SELECT clause, list of targets, target.
fn only_value(select: &Node<'_>) -> Option<Expression> {
    let mut node = select.clone();
    for kind in [SyntaxKind::SELECT_CLAUSE, SyntaxKind::TARGET_LIST, SyntaxKind::TARGET] {
        node = node.child(kind).filter(|_| node.children().count() == 1)?;
    }
    node.expression().ok()
}
