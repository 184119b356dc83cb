//! GRANT and REVOKE.

use super::Error;
use super::node::{Node, one_line};
use super::object::{ObjectKind, ObjectName};
use squawk_syntax::SyntaxKind;

/// GRANT or REVOKE of privileges on objects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Privileges {
    /// False: GRANT.
    pub is_revoke: bool,
    /// What stands before ON, as written.
    pub privileges: String,
    /// What stands behind ON.
    pub objects: PrivilegeObjects,
    /// Who gets or loses them.
    pub grantees: Grantees,
    /// From TO or FROM on, as written.
    pub grantees_sql: String,
}

/// The objects of GRANT or REVOKE.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PrivilegeObjects {
    pub scope: PrivilegeScope,
    /// As written.
    pub sql: String,
}

/// Which objects GRANT or REVOKE means.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PrivilegeScope {
    /// Tables, sequences, routines, types or schemas, by name.
    Named(Vec<ObjectName>),
    /// `ALL ... IN SCHEMA`, with the names of the schemas.
    AllInSchemas(Vec<String>),
    /// Tablespaces, parameters or large objects.
    Server,
    /// Databases, languages, foreign servers and their wrappers.
    Other,
}

/// The roles behind TO or FROM.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Grantees {
    /// As written.
    pub roles: String,
    /// True when PUBLIC is among them.
    pub includes_public: bool,
    /// `CASCADE`: also from those to whom they passed the privileges on.
    pub cascade: bool,
}

impl Privileges {
    pub(super) fn read(node: &Node<'_>, on: &Node<'_>) -> Result<Self, Error> {
        let objects = on.keywords("on").first()?;
        Ok(Self {
            is_revoke: node.keywords("grant revoke").kind() == SyntaxKind::REVOKE,
            privileges: one_line(&node.verbatim_of(node.first()?.range().start..on.range().start)),
            objects: PrivilegeObjects { scope: PrivilegeScope::read(&objects)?, sql: objects.text() },
            grantees: Grantees::read(node)?,
            grantees_sql: one_line(&node.verbatim_after(on)),
        })
    }
}

impl PrivilegeScope {
    fn read(node: &Node<'_>) -> Result<Self, Error> {
        let kind = match node.kind() {
            SyntaxKind::PRIVILEGE_DEFAULT | SyntaxKind::PRIVILEGE_TABLE => ObjectKind::Table,
            SyntaxKind::PRIVILEGE_SEQUENCE => ObjectKind::Sequence,
            SyntaxKind::PRIVILEGE_FUNCTION => ObjectKind::Function,
            SyntaxKind::PRIVILEGE_PROCEDURE => ObjectKind::Procedure,
            SyntaxKind::PRIVILEGE_ROUTINE => ObjectKind::Routine,
            SyntaxKind::PRIVILEGE_TYPE => ObjectKind::Type,
            SyntaxKind::PRIVILEGE_DOMAIN => ObjectKind::Domain,
            SyntaxKind::PRIVILEGE_SCHEMA => ObjectKind::Schema,
            SyntaxKind::PRIVILEGE_ALL_FUNCTIONS_IN_SCHEMA
            | SyntaxKind::PRIVILEGE_ALL_PROCEDURES_IN_SCHEMA
            | SyntaxKind::PRIVILEGE_ALL_ROUTINES_IN_SCHEMA
            | SyntaxKind::PRIVILEGE_ALL_SEQUENCES_IN_SCHEMA
            | SyntaxKind::PRIVILEGE_ALL_TABLES_IN_SCHEMA => return Ok(Self::AllInSchemas(node.names()?)),
            SyntaxKind::PRIVILEGE_TABLESPACE
            | SyntaxKind::PRIVILEGE_PARAMETER
            | SyntaxKind::PRIVILEGE_LARGE_OBJECT => return Ok(Self::Server),
            _ => return Ok(Self::Other),
        };
        Ok(Self::Named(ObjectName::read_all(kind, node)?))
    }
}

impl Grantees {
    pub(super) fn read(node: &Node<'_>) -> Result<Self, Error> {
        let roles = node.need(SyntaxKind::ROLE_REF_LIST)?;
        let is_public = |role: Node<'_>| role.last().unwrap_or(role).name().is_ok_and(|name| name == "public");
        Ok(Self { roles: roles.text(), includes_public: roles.children().any(is_public), cascade: node.cascade() })
    }
}
