//! CREATE and DROP of objects that are known by their name alone: views, functions, types, sequences, schemas and the like.

use super::Error;
use super::data_type::{BaseType, DataType};
use super::expression::Expression;
use super::index::StorageParameter;
use super::name::QualifiedName;
use super::node::{Node, one_line};
use super::sequence::SequenceOption;
use super::table::Persistence;
use squawk_syntax::SyntaxKind;

/// A kind of object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ObjectKind {
    Aggregate,
    Collation,
    Domain,
    Extension,
    ForeignTable,
    Function,
    Index,
    MaterializedView,
    Procedure,
    Routine,
    Schema,
    Sequence,
    Statistics,
    Table,
    TextSearchConfiguration,
    TextSearchDictionary,
    TextSearchParser,
    TextSearchTemplate,
    Type,
    View,
}

impl ObjectKind {
    /// As a statement writes it.
    #[must_use]
    pub fn keywords(self) -> &'static str {
        match self {
            Self::Aggregate => "AGGREGATE",
            Self::Collation => "COLLATION",
            Self::Domain => "DOMAIN",
            Self::Extension => "EXTENSION",
            Self::ForeignTable => "FOREIGN TABLE",
            Self::Function => "FUNCTION",
            Self::Index => "INDEX",
            Self::MaterializedView => "MATERIALIZED VIEW",
            Self::Procedure => "PROCEDURE",
            Self::Routine => "ROUTINE",
            Self::Schema => "SCHEMA",
            Self::Sequence => "SEQUENCE",
            Self::Statistics => "STATISTICS",
            Self::Table => "TABLE",
            Self::TextSearchConfiguration => "TEXT SEARCH CONFIGURATION",
            Self::TextSearchDictionary => "TEXT SEARCH DICTIONARY",
            Self::TextSearchParser => "TEXT SEARCH PARSER",
            Self::TextSearchTemplate => "TEXT SEARCH TEMPLATE",
            Self::Type => "TYPE",
            Self::View => "VIEW",
        }
    }
}

/// An object that a statement names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObjectName {
    pub kind: ObjectKind,
    pub name: QualifiedName,
    /// Of a routine or an aggregate, if the statement lists its arguments.
    pub signature: Option<Signature>,
}

/// The arguments of a routine or an aggregate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Signature {
    /// The types of those that a caller gives.
    pub input_types: Vec<DataType>,
    /// As written, with the brackets.
    pub sql: String,
}

impl ObjectName {
    /// Reads a name, or a name with its arguments.
    pub(super) fn read(kind: ObjectKind, node: &Node<'_>) -> Result<Self, Error> {
        match node.child(SyntaxKind::PARAM_LIST) {
            Some(list) => {
                Ok(Self { kind, name: node.first()?.qualified_name()?, signature: Some(Signature::read(&list)?) })
            }
            None => Ok(Self { kind, name: node.qualified_name()?, signature: None }),
        }
    }

    /// Reads the children that are names.
    pub(super) fn read_all(kind: ObjectKind, parent: &Node<'_>) -> Result<Vec<Self>, Error> {
        let is_list = |child: &Node<'_>| {
            matches!(
                child.kind(),
                SyntaxKind::FUNCTION_SIG_LIST | SyntaxKind::PROCEDURE_SIG_LIST | SyntaxKind::ROUTINE_SIG_LIST
            )
        };
        let items = parent.children().find(is_list).unwrap_or_else(|| parent.clone()).children();
        let names = items.filter(|item| {
            !matches!(item.kind(), SyntaxKind::IF_EXISTS | SyntaxKind::CASCADE | SyntaxKind::RESTRICT)
        });
        names.map(|name| Self::read(kind, &name)).collect()
    }
}

impl Signature {
    fn read(list: &Node<'_>) -> Result<Self, Error> {
        let data_type = |parameter: Node<'_>| match parameter.child(SyntaxKind::PERCENT_TYPE) {
            // Only the server can tell the type of `table.column%TYPE`, and it accepts that wherever a signature stands.
            Some(copied) => Ok(DataType { base: BaseType::BuiltIn(copied.text()), is_array: false }),
            None => parameter.data_type(),
        };
        let inputs =
            list.all(SyntaxKind::PARAM).filter(|parameter| parameter.child(SyntaxKind::PARAM_OUT).is_none());
        Ok(Self { input_types: inputs.map(data_type).collect::<Result<_, _>>()?, sql: list.text() })
    }
}

/// DROP of one or several objects of a kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DropObjects {
    pub kind: ObjectKind,
    /// At least one.
    pub objects: Vec<ObjectName>,
    pub if_exists: bool,
    pub cascade: bool,
}

impl DropObjects {
    pub(super) fn read(kind: ObjectKind, node: &Node<'_>) -> Result<Self, Error> {
        // Whether an index is dropped concurrently is the planner's choice.
        node.keywords("drop concurrently").keywords(kind.keywords());
        Ok(Self {
            kind,
            objects: ObjectName::read_all(kind, node)?,
            if_exists: node.flag(SyntaxKind::IF_EXISTS),
            cascade: node.cascade(),
        })
    }
}

/// CREATE of an object that is no table and no index.
#[derive(Clone, Debug, PartialEq)]
pub struct CreateObject {
    pub object: ObjectName,
    pub or_replace: bool,
    pub if_not_exists: bool,
    /// `TEMPORARY` or `UNLOGGED`.
    pub persistence: Persistence,
    /// What rules need to know of it.
    pub definition: Definition,
    /// All that follows its name and its arguments as written, with the white space before it.
    pub definition_sql: String,
    /// The statement as written, with a schema before the name of a view or a routine.
    pub sql: String,
}

/// What rules need to know of a new object.
#[derive(Clone, Debug, PartialEq)]
pub enum Definition {
    /// A function or a procedure.
    Routine {
        /// True: it runs with its owner's rights.
        is_security_definer: bool,
    },
    View {
        /// As written, on one line.
        query: String,
        is_recursive: bool,
        /// True: it reads with its user's rights.
        is_security_invoker: bool,
    },
    MaterializedView {
        /// As written, on one line.
        query: String,
        /// False with `WITH NO DATA`.
        is_populated: bool,
        /// As [`CreateObject::sql`], up to the end of the query.
        sql_without_data_clause: String,
    },
    /// An enum, with its labels.
    Enum(Vec<Expression>),
    /// A composite type, with its fields as written.
    Composite(String),
    Domain(Box<Domain>),
    Sequence(Vec<SequenceOption>),
    Extension {
        /// The schema that gets its objects.
        schema: Option<String>,
    },
    Schema {
        /// True when neither an owner nor objects follow its name.
        is_plain: bool,
    },
    /// Extended statistics.
    Statistics {
        /// The table that they describe.
        table: QualifiedName,
    },
    Other,
}

/// The definition of a domain.
#[derive(Clone, Debug, PartialEq)]
pub struct Domain {
    /// The type below it.
    pub base: DataType,
    pub not_null: bool,
    pub default: Option<Expression>,
    /// The conditions of its checks.
    pub checks: Vec<Expression>,
}

impl CreateObject {
    pub(super) fn read(kind: ObjectKind, node: &Node<'_>) -> Result<Self, Error> {
        let is_modifier = |child: &Node<'_>| {
            matches!(
                child.kind(),
                SyntaxKind::OR_REPLACE | SyntaxKind::IF_NOT_EXISTS | SyntaxKind::TEMP | SyntaxKind::UNLOGGED
            )
        };
        let mut name_node = node.children().find(|child| !is_modifier(child)).ok_or_else(|| node.unsupported())?;
        if matches!(name_node.kind(), SyntaxKind::NAMED_SCHEMA | SyntaxKind::AUTHORIZATION_SCHEMA) {
            name_node = name_node.first()?;
        }
        let name = match kind {
            ObjectKind::Function | ObjectKind::Procedure | ObjectKind::View | ObjectKind::MaterializedView => {
                name_node.qualify()?
            }
            _ => name_node.qualified_name()?,
        };

        let parameters = node.child(SyntaxKind::PARAM_LIST);
        let signature = parameters.as_ref().map(Signature::read).transpose()?;
        Ok(Self {
            object: ObjectName { kind, name, signature },
            or_replace: node.flag(SyntaxKind::OR_REPLACE),
            if_not_exists: node.flag(SyntaxKind::IF_NOT_EXISTS),
            persistence: Persistence::read(node),
            definition: Definition::read(kind, node, &name_node)?,
            definition_sql: node.verbatim_after(parameters.as_ref().unwrap_or(&name_node)),
            sql: node.verbatim(),
        })
    }
}

impl Definition {
    fn read(kind: ObjectKind, node: &Node<'_>, name: &Node<'_>) -> Result<Self, Error> {
        let query = || {
            let is_option = |child: &Node<'_>| {
                matches!(
                    child.kind(),
                    SyntaxKind::WITH_CHECK_OPTION | SyntaxKind::WITH_DATA | SyntaxKind::WITH_NO_DATA
                )
            };
            node.children().filter(|child| !is_option(child)).last().ok_or_else(|| node.unsupported())
        };
        Ok(match kind {
            ObjectKind::Function | ObjectKind::Procedure => {
                Self::Routine { is_security_definer: is_security_definer(node) }
            }
            ObjectKind::View => Self::View {
                query: query()?.text(),
                is_recursive: node.word("recursive"),
                is_security_invoker: security_invoker(&StorageParameter::read_with(node)?) == Some(true),
            },
            ObjectKind::MaterializedView => Self::MaterializedView {
                query: query()?.text(),
                is_populated: !node.flag(SyntaxKind::WITH_NO_DATA),
                sql_without_data_clause: node.verbatim_of(node.range().start..query()?.range().end),
            },
            ObjectKind::Type => match node.last()? {
                labels if labels.kind() == SyntaxKind::ENUM_TYPE => {
                    Self::Enum(labels.first()?.children().flat_map(|label| label.expressions()).collect())
                }
                fields if fields.kind() == SyntaxKind::COMPOSITE_TYPE => Self::Composite(fields.first()?.text()),
                _ => Self::Other,
            },
            ObjectKind::Domain => Self::Domain(Box::new(Domain::read(node)?)),
            ObjectKind::Sequence => Self::Sequence(SequenceOption::read_after(node, name)?),
            ObjectKind::Extension => Self::Extension {
                schema: node
                    .child(SyntaxKind::EXTENSION_SCHEMA)
                    .map(|schema| schema.first()?.name())
                    .transpose()?,
            },
            ObjectKind::Schema => Self::Schema {
                is_plain: name.kind() == SyntaxKind::SCHEMA && one_line(&node.verbatim_after(name)).is_empty(),
            },
            ObjectKind::Statistics => {
                Self::Statistics { table: node.need(SyntaxKind::FROM_TABLE)?.first()?.qualified_name()? }
            }
            _ => Self::Other,
        })
    }
}

impl Domain {
    fn read(node: &Node<'_>) -> Result<Self, Error> {
        Ok(Self {
            base: node.data_type()?,
            not_null: node.child(SyntaxKind::NOT_NULL_CONSTRAINT).is_some(),
            default: node.child(SyntaxKind::DEFAULT_CONSTRAINT).map(|default| default.expression()).transpose()?,
            checks: node
                .all(SyntaxKind::CHECK_CONSTRAINT)
                .map(|check| check.expression())
                .collect::<Result<_, _>>()?,
        })
    }
}

/// True when the options of a routine say SECURITY DEFINER.
pub(super) fn is_security_definer(statement: &Node<'_>) -> bool {
    statement
        .all(SyntaxKind::FUNC_OPTION_LIST)
        .any(|options| options.child(SyntaxKind::SECURITY_DEFINER_FUNC_OPTION).is_some())
}

/// The value that the options of a view give `security_invoker`.
pub(super) fn security_invoker(parameters: &[StorageParameter]) -> Option<bool> {
    let given = parameters.iter().rfind(|parameter| parameter.name == "security_invoker")?;
    Some(["true", "on", "yes", "1"].contains(&given.value.to_ascii_lowercase().as_str()))
}
