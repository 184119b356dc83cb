//! ALTER of objects that are no tables.

use super::Error;
use super::constraint::constraint_name;
use super::index::StorageParameter;
use super::name::{QualifiedName, Role};
use super::node::Node;
use super::object::{ObjectKind, ObjectName, is_security_definer, security_invoker};
use super::sequence::SequenceOption;
use squawk_syntax::SyntaxKind;

/// ALTER of an object that is no table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AlterObject {
    pub object: ObjectName,
    pub if_exists: bool,
    pub change: ObjectChange,
    /// The change, as written.
    pub change_sql: String,
}

/// What ALTER changes of an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ObjectChange {
    /// `OWNER TO role`.
    SetOwner(Role),
    /// `RENAME TO name`.
    Rename(String),
    /// `SET SCHEMA name`.
    SetSchema(String),
    SetTablespace,
    /// `SET (...)` or `RESET (...)`.
    Parameters {
        /// True when a view stops reading with its user's rights.
        ends_security_invoker: bool,
    },
    /// `ATTACH PARTITION index`, of an index.
    AttachIndex(QualifiedName),
    /// `RENAME COLUMN`, of a view.
    RenameColumn,
    /// `ALTER COLUMN ... DEFAULT`, of a view.
    ColumnDefault,
    /// The options of a routine.
    RoutineOptions {
        /// True: it runs with its owner's rights from now on.
        is_security_definer: bool,
    },
    /// The options of a sequence.
    Sequence(Vec<SequenceOption>),
    /// A change of a domain.
    Domain(DomainChange),
    /// `ADD VALUE`, of an enum.
    AddValue {
        /// The label, as written.
        value: String,
        if_not_exists: bool,
    },
    /// `RENAME VALUE`, of an enum.
    RenameValue {
        /// The old label, as written.
        from: String,
        /// The new label, as written.
        to: String,
    },
    /// `ADD ATTRIBUTE name`.
    AddAttribute(String),
    /// `DROP ATTRIBUTE name`.
    DropAttribute(String),
    RenameAttribute {
        /// The old name.
        from: String,
        /// The new name.
        to: String,
    },
    AlterAttribute,
    /// Any other, and several at once.
    Other,
}

/// What ALTER DOMAIN changes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DomainChange {
    /// `ADD CONSTRAINT name CHECK (...)`.
    AddCheck {
        name: String,
        /// What stands in the brackets, as written.
        condition: String,
        not_valid: bool,
    },
    RenameConstraint {
        /// The old name.
        from: String,
        /// The new name.
        to: String,
    },
    ValidateConstraint,
    DropConstraint,
    SetNotNull,
    DropNotNull,
    /// `SET DEFAULT` or `DROP DEFAULT`.
    Default,
}

impl AlterObject {
    pub(super) fn read(kind: ObjectKind, node: &Node<'_>) -> Result<Self, Error> {
        let if_exists = node.keywords("alter").keywords(kind.keywords()).flag(SyntaxKind::IF_EXISTS);
        let mut parts = node.children().filter(|child| child.kind() != SyntaxKind::IF_EXISTS);
        let name = parts.next().ok_or_else(|| node.unsupported())?;
        let object = match name.kind() {
            SyntaxKind::TABLE_RELATION_NAME => ObjectName::read(kind, &name.first()?)?,
            _ => ObjectName::read(kind, &name)?,
        };

        let change = match parts.collect::<Vec<_>>().as_slice() {
            [] => return Err(node.unsupported()),
            [only] => ObjectChange::read(kind, node, only)?,
            _ => ObjectChange::Other,
        };
        let change = match change {
            ObjectChange::Other if kind == ObjectKind::Sequence => {
                ObjectChange::Sequence(SequenceOption::read_after(node, &name)?)
            }
            change => change,
        };
        Ok(Self { object, if_exists, change, change_sql: node.verbatim_after(&name).trim_start().to_owned() })
    }
}

impl ObjectChange {
    fn read(kind: ObjectKind, statement: &Node<'_>, node: &Node<'_>) -> Result<Self, Error> {
        Ok(match node.kind() {
            SyntaxKind::OWNER_TO => Self::SetOwner(Role::read_owner(node)?),
            SyntaxKind::DOMAIN_RENAME_TO
            | SyntaxKind::FUNCTION_RENAME_TO
            | SyntaxKind::INDEX_RENAME_TO
            | SyntaxKind::PROCEDURE_RENAME_TO
            | SyntaxKind::ROUTINE_RENAME_TO
            | SyntaxKind::SCHEMA_RENAME_TO
            | SyntaxKind::SEQUENCE_RENAME_TO
            | SyntaxKind::TYPE_RENAME_TO
            | SyntaxKind::VIEW_RENAME_TO => Self::Rename(node.first()?.name()?),
            SyntaxKind::SET_SCHEMA => Self::SetSchema(node.first()?.name()?),
            SyntaxKind::SET_TABLESPACE => Self::SetTablespace,
            SyntaxKind::SET_OPTIONS | SyntaxKind::RESET_OPTIONS => {
                let given = security_invoker(&StorageParameter::read_list(node)?);
                let is_reset = node.kind() == SyntaxKind::RESET_OPTIONS;
                Self::Parameters { ends_security_invoker: given.is_some_and(|is_on| is_reset || !is_on) }
            }
            SyntaxKind::ATTACH_INDEX_PARTITION => Self::AttachIndex(node.first()?.qualified_name()?),
            SyntaxKind::RENAME_COLUMN => Self::RenameColumn,
            SyntaxKind::ALTER_VIEW_COLUMN => Self::ColumnDefault,
            SyntaxKind::FUNC_OPTION_LIST => {
                Self::RoutineOptions { is_security_definer: is_security_definer(statement) }
            }
            SyntaxKind::ADD_VALUE => Self::AddValue {
                value: node.need(SyntaxKind::LITERAL)?.text(),
                if_not_exists: node.flag(SyntaxKind::IF_NOT_EXISTS),
            },
            SyntaxKind::RENAME_VALUE => Self::RenameValue { from: node.first()?.text(), to: node.last()?.text() },
            SyntaxKind::ALTER_TYPE_ATTRIBUTE_ACTION_LIST if node.children().count() == 1 => {
                Self::read(kind, statement, &node.first()?)?
            }
            SyntaxKind::ADD_ATTRIBUTE => Self::AddAttribute(node.need(SyntaxKind::COMPOSITE_FIELD)?.name()?),
            SyntaxKind::DROP_ATTRIBUTE => Self::DropAttribute(node.need(SyntaxKind::COMPOSITE_FIELD_REF)?.name()?),
            SyntaxKind::RENAME_ATTRIBUTE => Self::RenameAttribute {
                from: node.need(SyntaxKind::COMPOSITE_FIELD_REF)?.name()?,
                to: node.need(SyntaxKind::COMPOSITE_FIELD)?.name()?,
            },
            SyntaxKind::ALTER_ATTRIBUTE => Self::AlterAttribute,
            _ if kind == ObjectKind::Domain => DomainChange::read(node)?.map_or(Self::Other, Self::Domain),
            _ => Self::Other,
        })
    }
}

impl DomainChange {
    fn read(node: &Node<'_>) -> Result<Option<Self>, Error> {
        Ok(Some(match node.kind() {
            SyntaxKind::ADD_CONSTRAINT => {
                let Some(check) = node.child(SyntaxKind::CHECK_CONSTRAINT) else { return Ok(None) };
                let Some(name) = constraint_name(&check)? else { return Ok(None) };
                let not_valid = node.descendants().any(|part| part.kind() == SyntaxKind::NOT_VALID);
                Self::AddCheck { name, condition: check.expression()?.to_string(), not_valid }
            }
            SyntaxKind::RENAME_CONSTRAINT => {
                Self::RenameConstraint { from: node.first()?.name()?, to: node.last()?.name()? }
            }
            SyntaxKind::VALIDATE_CONSTRAINT => Self::ValidateConstraint,
            SyntaxKind::DROP_CONSTRAINT => Self::DropConstraint,
            SyntaxKind::SET_NOT_NULL => Self::SetNotNull,
            SyntaxKind::DROP_NOT_NULL => Self::DropNotNull,
            SyntaxKind::SET_DEFAULT | SyntaxKind::DROP_DEFAULT => Self::Default,
            _ => return Ok(None),
        }))
    }
}
