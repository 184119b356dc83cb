//! ALTER TABLE.

use super::Error;
use super::column::{ColumnDefinition, Identity};
use super::constraint::{Constraint, Deferral, enforcement};
use super::data_type::DataType;
use super::expression::{Expression, collation};
use super::name::{QualifiedName, Role};
use super::node::{Node, one_line};
use super::table::PartitionBound;
use squawk_syntax::SyntaxKind;

#[derive(Clone, Debug, PartialEq)]
pub struct AlterTable {
    /// The table. The server also accepts a view, a sequence or an index.
    pub table: QualifiedName,
    pub if_exists: bool,
    pub is_only: bool,
    /// In the order of the statement.
    pub actions: Vec<TableAction>,
    /// All actions, as written.
    pub actions_sql: String,
}

/// One action of ALTER TABLE.
#[derive(Clone, Debug, PartialEq)]
pub enum TableAction {
    AddColumn {
        column: Box<ColumnDefinition>,
        if_not_exists: bool,
        /// From its name on, as written, with a schema before each table.
        sql: String,
    },
    AlterColumn {
        /// Name of the column.
        column: String,
        change: ColumnChange,
    },
    DropColumn {
        /// Name of the column.
        column: String,
        if_exists: bool,
        cascade: bool,
    },
    RenameColumn {
        /// The old name.
        from: String,
        /// The new name.
        to: String,
    },
    AddConstraint(Constraint),
    /// `ALTER CONSTRAINT`. What it does not mention stays as it is.
    AlterConstraint {
        name: String,
        /// When it is checked from now on.
        deferral: Option<Deferral>,
        /// `ENFORCED` or `NOT ENFORCED`.
        is_enforced: Option<bool>,
    },
    /// `VALIDATE CONSTRAINT name`.
    ValidateConstraint(String),
    DropConstraint {
        name: String,
        if_exists: bool,
        cascade: bool,
    },
    RenameConstraint {
        /// The old name.
        from: String,
        /// The new name.
        to: String,
    },
    /// `RENAME TO name`.
    Rename(String),
    /// `SET SCHEMA name`.
    SetSchema(String),
    /// `OWNER TO role`.
    SetOwner(Role),
    AttachPartition {
        /// The table that becomes a partition.
        partition: QualifiedName,
        bound: Box<PartitionBound>,
    },
    /// `DETACH PARTITION name`, concurrently or not.
    DetachPartition(QualifiedName),
    /// `ENABLE TRIGGER` and `DISABLE TRIGGER`.
    SetTrigger {
        /// `None` for ALL and USER.
        name: Option<String>,
        /// The name, ALL or USER, as written.
        target_sql: String,
        /// When it fires from now on.
        state: TriggerState,
    },
    /// `... ROW LEVEL SECURITY`.
    RowSecurity(RowSecurity),
    ReplicaIdentity(ReplicaIdentity),
    /// `CLUSTER ON` and `SET WITHOUT CLUSTER`, as written.
    Cluster(String),
    /// `SET (...)` and `RESET (...)`, as written.
    Parameters(String),
    /// An action that rewrites the table, by its keywords: `SET TABLESPACE`.
    Rewrite(&'static str),
}

/// What ALTER COLUMN changes.
#[derive(Clone, Debug, PartialEq)]
pub enum ColumnChange {
    SetDefault(Expression),
    DropDefault,
    SetNotNull,
    DropNotNull,
    /// `TYPE`, without COLLATE.
    SetType {
        /// The new type.
        data_type: DataType,
        /// The expression behind USING.
        using: Option<Expression>,
    },
    /// `TYPE ... COLLATE`.
    SetCollatedType {
        /// The new type.
        data_type: DataType,
        /// The name behind COLLATE, as written.
        collation: String,
        /// True when USING follows.
        has_using: bool,
        /// The whole change, as written.
        sql: String,
    },
    /// `ADD GENERATED ... AS IDENTITY`.
    AddIdentity(Identity),
    /// `SET GENERATED`.
    SetIdentity {
        /// False: BY DEFAULT.
        is_always: bool,
    },
    DropIdentity {
        if_exists: bool,
    },
    /// `SET EXPRESSION AS`.
    SetExpression(Expression),
    DropExpression {
        if_exists: bool,
    },
    /// `SET STATISTICS`, as written.
    Statistics(String),
    /// `SET STORAGE` and `SET COMPRESSION`, as written.
    Storage(String),
    /// `SET (...)` and `RESET (...)`, as written.
    Parameters(String),
}

/// For which sessions a trigger fires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TriggerState {
    /// For ordinary ones.
    Enabled,
    Disabled,
    /// For those that apply replicated rows.
    Replica,
    Always,
}

/// The words before ROW LEVEL SECURITY.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RowSecurity {
    Enable,
    Disable,
    Force,
    NoForce,
}

/// By what subscribers tell a table's rows apart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReplicaIdentity {
    /// By the primary key.
    Default,
    /// By all columns.
    Full,
    Nothing,
    /// By the index of this name.
    Index(String),
}

impl AlterTable {
    pub(super) fn read(node: &Node<'_>) -> Result<Self, Error> {
        let relation = node.keywords("alter table").need(SyntaxKind::TABLE_RELATION_NAME)?;
        let (table, is_only) = relation.relation()?;
        let actions = node.children().filter(|child| child.range().start >= relation.range().end);
        let actions = actions.map(|action| TableAction::read(&action)).collect::<Result<Vec<_>, _>>()?;
        if actions.is_empty() {
            return Err(node.unsupported());
        }

        // Taken from the source, so that it does not count as read: the rules plan the actions, not this text.
        let actions_sql = node.source()[relation.range().end..node.range().end].trim_start().to_owned();
        Ok(Self { table, if_exists: node.flag(SyntaxKind::IF_EXISTS), is_only, actions, actions_sql })
    }
}

impl TableAction {
    fn read(node: &Node<'_>) -> Result<Self, Error> {
        let column = || node.need(SyntaxKind::COLUMN_NAME_REF)?.name();
        let constraint = || node.need(SyntaxKind::CONSTRAINT_NAME_REF)?.name();
        let marker = |action: Self| {
            node.accept();
            action
        };
        Ok(match node.kind() {
            SyntaxKind::ADD_COLUMN => add_column(node)?,
            SyntaxKind::ALTER_COLUMN => {
                let change = ColumnChange::read(&node.keywords("alter column").last()?)?;
                Self::AlterColumn { column: column()?, change }
            }
            SyntaxKind::DROP_COLUMN => {
                let if_exists = node.keywords("drop column").flag(SyntaxKind::IF_EXISTS);
                Self::DropColumn { column: column()?, if_exists, cascade: node.cascade() }
            }
            SyntaxKind::RENAME_COLUMN => {
                Self::RenameColumn { from: column()?, to: node.keywords("rename column to").last()?.name()? }
            }
            SyntaxKind::ADD_CONSTRAINT => {
                Self::AddConstraint(Constraint::read(&node.keywords("add").first()?, None)?)
            }
            SyntaxKind::ALTER_CONSTRAINT => {
                let deferral = Deferral::read(node.keywords("alter constraint"));
                Self::AlterConstraint { name: constraint()?, deferral, is_enforced: enforcement(node) }
            }
            SyntaxKind::VALIDATE_CONSTRAINT => {
                Self::ValidateConstraint(node.keywords("validate constraint").first()?.name()?)
            }
            SyntaxKind::DROP_CONSTRAINT => {
                let if_exists = node.keywords("drop constraint").flag(SyntaxKind::IF_EXISTS);
                Self::DropConstraint { name: constraint()?, if_exists, cascade: node.cascade() }
            }
            SyntaxKind::RENAME_CONSTRAINT => Self::RenameConstraint {
                from: constraint()?,
                to: node.keywords("rename constraint to").last()?.name()?,
            },
            SyntaxKind::TABLE_RENAME_TO => Self::Rename(node.keywords("rename to").first()?.name()?),
            SyntaxKind::SET_SCHEMA => Self::SetSchema(node.keywords("set schema").first()?.name()?),
            SyntaxKind::OWNER_TO => Self::SetOwner(Role::read_owner(node)?),
            SyntaxKind::ATTACH_PARTITION => Self::AttachPartition {
                partition: node.keywords("attach partition").first()?.qualified_name()?,
                bound: Box::new(PartitionBound::read(node)?),
            },
            SyntaxKind::DETACH_PARTITION => {
                node.keywords("detach partition").flag(SyntaxKind::DETACH_CONCURRENTLY);
                Self::DetachPartition(node.first()?.qualified_name()?)
            }
            SyntaxKind::ENABLE_TRIGGER => set_trigger(node, TriggerState::Enabled)?,
            SyntaxKind::DISABLE_TRIGGER => set_trigger(node, TriggerState::Disabled)?,
            SyntaxKind::ENABLE_REPLICA_TRIGGER => set_trigger(node, TriggerState::Replica)?,
            SyntaxKind::ENABLE_ALWAYS_TRIGGER => set_trigger(node, TriggerState::Always)?,
            SyntaxKind::ENABLE_RLS => marker(Self::RowSecurity(RowSecurity::Enable)),
            SyntaxKind::DISABLE_RLS => marker(Self::RowSecurity(RowSecurity::Disable)),
            SyntaxKind::FORCE_RLS => marker(Self::RowSecurity(RowSecurity::Force)),
            SyntaxKind::NO_FORCE_RLS => marker(Self::RowSecurity(RowSecurity::NoForce)),
            SyntaxKind::REPLICA_IDENTITY => {
                Self::ReplicaIdentity(replica_identity(&node.keywords("replica identity").first()?)?)
            }
            SyntaxKind::CLUSTER_ON | SyntaxKind::SET_WITHOUT_CLUSTER => Self::Cluster(node.text()),
            SyntaxKind::SET_OPTIONS | SyntaxKind::RESET_OPTIONS => Self::Parameters(node.text()),
            SyntaxKind::SET_TABLESPACE => marker(Self::Rewrite("SET TABLESPACE")),
            SyntaxKind::SET_LOGGED => marker(Self::Rewrite("SET LOGGED")),
            SyntaxKind::SET_UNLOGGED => marker(Self::Rewrite("SET UNLOGGED")),
            SyntaxKind::SET_ACCESS_METHOD => marker(Self::Rewrite("SET ACCESS METHOD")),
            _ => return Err(node.unsupported()),
        })
    }
}

fn add_column(node: &Node<'_>) -> Result<TableAction, Error> {
    let column = Box::new(ColumnDefinition::read(node.keywords("add column"))?);
    // A table in use gets the column piece by piece, so this text must not hide a clause that no field has.
    let sql = one_line(&node.preview(node.need(SyntaxKind::COLUMN_NAME)?.range().start..node.range().end));
    Ok(TableAction::AddColumn { column, if_not_exists: node.flag(SyntaxKind::IF_NOT_EXISTS), sql })
}

fn set_trigger(node: &Node<'_>, state: TriggerState) -> Result<TableAction, Error> {
    let target = node.keywords("enable disable replica always trigger").first()?;
    let name = (target.kind() == SyntaxKind::TRIGGER_REF).then(|| target.name()).transpose()?;
    Ok(TableAction::SetTrigger { name, target_sql: target.text(), state })
}

fn replica_identity(node: &Node<'_>) -> Result<ReplicaIdentity, Error> {
    Ok(match node.keywords("default full nothing using index").kind() {
        SyntaxKind::REPLICA_IDENTITY_DEFAULT => ReplicaIdentity::Default,
        SyntaxKind::REPLICA_IDENTITY_FULL => ReplicaIdentity::Full,
        SyntaxKind::REPLICA_IDENTITY_NOTHING => ReplicaIdentity::Nothing,
        _ => ReplicaIdentity::Index(node.first()?.name()?),
    })
}

impl ColumnChange {
    fn read(node: &Node<'_>) -> Result<Self, Error> {
        let marker = |change: Self| {
            node.accept();
            change
        };
        Ok(match node.kind() {
            SyntaxKind::SET_DEFAULT => Self::SetDefault(node.keywords("set default").expression()?),
            SyntaxKind::DROP_DEFAULT => marker(Self::DropDefault),
            SyntaxKind::SET_NOT_NULL => marker(Self::SetNotNull),
            SyntaxKind::DROP_NOT_NULL => marker(Self::DropNotNull),
            SyntaxKind::SET_TYPE => {
                let data_type = node.keywords("set data type").data_type()?;
                let using = node
                    .child(SyntaxKind::USING_EXPR)
                    .map(|using| using.keywords("using").expression())
                    .transpose()?;
                match node.child(SyntaxKind::COLLATE).as_ref().map(collation).transpose()? {
                    Some(collation) => Self::SetCollatedType {
                        data_type,
                        collation,
                        has_using: using.is_some(),
                        sql: node.text(),
                    },
                    None => Self::SetType { data_type, using },
                }
            }
            SyntaxKind::ADD_GENERATED => Self::AddIdentity(Identity::read(node.keywords("add generated"))?),
            SyntaxKind::SET_GENERATED_OPTIONS => Self::read(&node.first()?)?,
            SyntaxKind::SET_GENERATED => {
                let is_by_default = node.keywords("set generated").flag(SyntaxKind::GENERATED_BY_DEFAULT);
                Self::SetIdentity { is_always: !is_by_default && node.flag(SyntaxKind::GENERATED_ALWAYS) }
            }
            SyntaxKind::DROP_IDENTITY => {
                Self::DropIdentity { if_exists: node.keywords("drop identity").flag(SyntaxKind::IF_EXISTS) }
            }
            SyntaxKind::SET_EXPRESSION => Self::SetExpression(node.keywords("set expression as").expression()?),
            SyntaxKind::DROP_EXPRESSION => {
                Self::DropExpression { if_exists: node.keywords("drop expression").flag(SyntaxKind::IF_EXISTS) }
            }
            SyntaxKind::SET_STATISTICS => Self::Statistics(node.text()),
            SyntaxKind::SET_STORAGE | SyntaxKind::SET_COMPRESSION => Self::Storage(node.text()),
            SyntaxKind::SET_OPTIONS | SyntaxKind::RESET_OPTIONS => Self::Parameters(node.text()),
            _ => return Err(node.unsupported()),
        })
    }
}
