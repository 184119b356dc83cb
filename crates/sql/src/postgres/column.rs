//! Definitions of columns.

use super::Error;
use super::constraint::{Constraint, ConstraintRule, constraint_name};
use super::data_type::{BaseType, DataType};
use super::expression::{Expression, collation};
use super::name::QualifiedName;
use super::node::Node;
use squawk_syntax::SyntaxKind;

/// A column of CREATE TABLE or ADD COLUMN.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ColumnDefinition {
    pub name: String,
    /// `None` in a partition, whose parent has the type.
    pub data_type: Option<DataType>,
    /// Its STORAGE and COMPRESSION clauses, as written.
    pub storage: Vec<String>,
    /// The name behind COLLATE, as written.
    pub collation: Option<String>,
    /// True when it says NOT NULL.
    pub not_null: bool,
    /// The name of its NOT NULL constraint, which PostgreSQL keeps from 18 on.
    pub not_null_name: Option<String>,
    pub default: Option<Expression>,
    /// What it is computed from.
    pub generated: Option<Generated>,
    /// What numbers it.
    pub identity: Option<Identity>,
    /// Its keys and checks, as constraints of the table.
    pub constraints: Vec<Constraint>,
}

/// `GENERATED ALWAYS AS (expression)`.
#[derive(Clone, Debug, PartialEq)]
pub struct Generated {
    /// What stands in the brackets.
    pub expression: Expression,
    /// False: it is computed when it is read.
    pub is_stored: bool,
}

/// `GENERATED ... AS IDENTITY`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// False: BY DEFAULT.
    pub is_always: bool,
    /// The name behind `SEQUENCE NAME`.
    pub sequence: Option<QualifiedName>,
    /// Its other options, as written.
    pub options: String,
}

impl ColumnDefinition {
    /// A second default, or NULL beside NOT NULL, is an error to the server.
    pub(super) fn read(node: &Node<'_>) -> Result<Self, Error> {
        let name = node.need(SyntaxKind::COLUMN_NAME)?.name()?;
        let mut column = Self { name, data_type: node.optional_type()?, ..Self::default() };

        for clause in node.children() {
            match clause.kind() {
                SyntaxKind::WITH_OPTIONS => clause.accept(),
                SyntaxKind::STORAGE | SyntaxKind::COMPRESSION_METHOD => column.storage.push(clause.text()),
                // That is how ADD COLUMN has these two.
                SyntaxKind::COLLATE if clause.is_masked() => column.storage.push(clause.text()),
                SyntaxKind::COLLATE => set_once(&mut column.collation, collation(&clause)?, &clause)?,
                SyntaxKind::NULL_CONSTRAINT if node.child(SyntaxKind::NOT_NULL_CONSTRAINT).is_some() => {
                    return Err(clause.unsupported());
                }
                SyntaxKind::NULL_CONSTRAINT => ignore_name(clause.keywords("null"))?,
                SyntaxKind::NOT_NULL_CONSTRAINT => {
                    column.not_null = true;
                    if let Some(name) = constraint_name(clause.keywords("not null"))? {
                        set_once(&mut column.not_null_name, name, &clause)?;
                    }
                }
                SyntaxKind::DEFAULT_CONSTRAINT => {
                    ignore_name(clause.keywords("default"))?;
                    let (default, collation) = Expression::read_before_collation(&clause.expression_node()?)?;
                    set_once(&mut column.default, default, &clause)?;
                    if let Some(collation) = collation {
                        set_once(&mut column.collation, collation, &clause)?;
                    }
                }
                SyntaxKind::GENERATED_CONSTRAINT => column.read_generated(&clause)?,
                SyntaxKind::CHECK_CONSTRAINT
                | SyntaxKind::PRIMARY_KEY_CONSTRAINT
                | SyntaxKind::UNIQUE_CONSTRAINT
                | SyntaxKind::REFERENCES_CONSTRAINT => {
                    column.constraints.push(Constraint::read(&clause, Some(&column.name))?);
                }
                _ => {}
            }
        }

        let is_serial = matches!(column.data_type, Some(DataType { base: BaseType::Serial(_), .. }));
        let value_sources =
            [is_serial, column.default.is_some(), column.generated.is_some(), column.identity.is_some()];
        if value_sources.into_iter().filter(|is_given| *is_given).count() > 1 {
            return Err(Error::Syntax {
                near: format!("`{}`", column.name),
                problem:
                    "a column is serial, has a default, is generated or is an identity, but only one of these"
                        .to_owned(),
            });
        }
        Ok(column)
    }

    fn read_generated(&mut self, clause: &Node<'_>) -> Result<(), Error> {
        ignore_name(clause.keywords("generated"))?;
        let Some(computed) = clause.child(SyntaxKind::GENERATED_STORED) else {
            return set_once(
                &mut self.identity,
                Identity::read(&clause.need(SyntaxKind::GENERATED_IDENTITY)?)?,
                clause,
            );
        };
        computed.keywords("as").flag(SyntaxKind::GENERATED_ALWAYS);
        let is_stored = !computed.flag(SyntaxKind::VIRTUAL) && computed.flag(SyntaxKind::STORED);
        set_once(&mut self.generated, Generated { expression: computed.expression()?, is_stored }, clause)
    }

    /// True when it says PRIMARY KEY.
    #[must_use]
    pub fn is_primary_key(&self) -> bool {
        self.constraints
            .iter()
            .any(|constraint| matches!(&constraint.rule, ConstraintRule::Key(key) if key.is_primary))
    }
}

impl Identity {
    pub(super) fn read(node: &Node<'_>) -> Result<Self, Error> {
        let is_always = !node.keywords("as identity").flag(SyntaxKind::GENERATED_BY_DEFAULT)
            && node.flag(SyntaxKind::GENERATED_ALWAYS);
        let (mut sequence, mut options) = (None, Vec::new());
        for option in node.all(SyntaxKind::SEQUENCE_OPTION_LIST).flat_map(|list| list.children()) {
            if option.kind() == SyntaxKind::OPTION_SEQUENCE_NAME {
                set_once(&mut sequence, option.keywords("sequence name").first()?.qualified_name()?, &option)?;
            } else {
                options.push(option.text());
            }
        }
        Ok(Self { is_always, sequence, options: options.join(" ") })
    }
}

/// The server keeps no name for a default, for NULL, or for GENERATED.
fn ignore_name(clause: &Node<'_>) -> Result<(), Error> {
    constraint_name(clause).map(drop)
}

fn set_once<T>(field: &mut Option<T>, value: T, clause: &Node<'_>) -> Result<(), Error> {
    if field.replace(value).is_some() { Err(clause.unsupported()) } else { Ok(()) }
}
