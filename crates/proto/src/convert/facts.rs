//! The facts beside a schema.

use super::{enumeration, same_variants, unmap};
use crate::v1;
use lockstep_core::facts::{ColumnComment, Dependent, Domain, Facts, ObjectKind, ObjectRef, WrittenDefault};

same_variants!(
    v1::ObjectKind,
    ObjectKind,
    Relation,
    Column,
    Default,
    Constraint,
    Index,
    Trigger,
    Policy,
    Rule,
    Statistics,
    Function,
    Type
);

impl From<Facts> for v1::Facts {
    fn from(facts: Facts) -> Self {
        Self {
            dependents: facts.dependents.into_iter().map(Into::into).collect(),
            domains: unmap(facts.domains, |name| name),
            column_comments: facts.column_comments.into_iter().map(Into::into).collect(),
            unused_roles: facts.unused_roles,
            written_defaults: facts.written_defaults.into_iter().map(Into::into).collect(),
            written_tables: facts.written_tables,
        }
    }
}

/// A newer agent may know more kinds of objects. An entry that has one is left out whole: a part of it would pass for all.
impl From<v1::Facts> for Facts {
    fn from(message: v1::Facts) -> Self {
        Self {
            dependents: message.dependents.into_iter().filter_map(dependent).collect(),
            domains: message.domains.into_iter().map(|(name, domain)| (name, domain.into())).collect(),
            column_comments: message.column_comments.into_iter().map(Into::into).collect(),
            unused_roles: message.unused_roles,
            written_defaults: message.written_defaults.into_iter().map(Into::into).collect(),
            written_tables: message.written_tables,
        }
    }
}

impl From<Dependent> for v1::Dependent {
    fn from(dependent: Dependent) -> Self {
        Self { object: Some(dependent.object.into()), uses: dependent.uses.into_iter().map(Into::into).collect() }
    }
}

fn dependent(message: v1::Dependent) -> Option<Dependent> {
    let uses = message.uses.into_iter().map(object).collect::<Option<_>>()?;
    Some(Dependent { object: object(message.object?)?, uses })
}

impl From<ObjectRef> for v1::ObjectRef {
    fn from(object: ObjectRef) -> Self {
        Self { kind: v1::ObjectKind::from(object.kind).into(), relation: object.relation, name: object.name }
    }
}

fn object(message: v1::ObjectRef) -> Option<ObjectRef> {
    let kind = enumeration::<v1::ObjectKind, _>("kind", message.kind).ok()?;
    Some(ObjectRef { kind, relation: message.relation, name: message.name })
}

impl From<Domain> for v1::Domain {
    fn from(Domain { base, not_null, checks, has_default }: Domain) -> Self {
        Self { base, not_null, checks, has_default }
    }
}

impl From<v1::Domain> for Domain {
    fn from(v1::Domain { base, not_null, checks, has_default }: v1::Domain) -> Self {
        Self { base, not_null, checks, has_default }
    }
}

impl From<ColumnComment> for v1::ColumnComment {
    fn from(ColumnComment { table, column, text }: ColumnComment) -> Self {
        Self { table, column, text }
    }
}

impl From<v1::ColumnComment> for ColumnComment {
    fn from(v1::ColumnComment { table, column, text }: v1::ColumnComment) -> Self {
        Self { table, column, text }
    }
}

impl From<WrittenDefault> for v1::WrittenDefault {
    fn from(WrittenDefault { table, column, sql }: WrittenDefault) -> Self {
        Self { table, column, sql }
    }
}

impl From<v1::WrittenDefault> for WrittenDefault {
    fn from(v1::WrittenDefault { table, column, sql }: v1::WrittenDefault) -> Self {
        Self { table, column, sql }
    }
}
