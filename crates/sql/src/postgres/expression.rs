//! Expressions. Each is passed on as written; its kind tells as much as rules look into.

use super::Error;
use super::data_type::DataType;
use super::name::QualifiedName;
use super::node::{Node, one_line};
use crate::{Kind, tokens, unquoted};
use lockstep_core::Engine;
use squawk_syntax::SyntaxKind;
use squawk_syntax::ast::{self, AstNode};
use std::fmt::{self, Debug, Display};
use std::ops::Range;
use std::sync::Arc;

/// An expression. It displays as written, on one line and without comments.
#[derive(Clone)]
pub struct Expression {
    /// Its outermost operation.
    pub kind: ExpressionKind,
    /// The whole statement: a copy of its own text in every part of a long chain would take quadratic memory.
    source: Arc<str>,
    range: Range<usize>,
}

/// The outermost operation of an expression.
#[derive(Clone, Debug, PartialEq)]
pub enum ExpressionKind {
    Literal(Literal),
    /// The keyword `DEFAULT`, in an INSERT or UPDATE.
    Default,
    /// A column, or a keyword such as `current_date`.
    Name(String),
    /// `table.column`: the column.
    Field(String),
    /// An expression in brackets.
    Parenthesized(Box<Expression>),
    /// `-a`, `NOT a`.
    Prefix {
        /// In lower case.
        operator: String,
        /// What follows the operator.
        operand: Box<Expression>,
    },
    /// `a + b`, `a AND b`.
    Binary {
        left: Box<Expression>,
        /// In lower case.
        operator: String,
        right: Box<Expression>,
    },
    /// `a::type`, `CAST(a AS type)`, `type 'text'`.
    Cast {
        /// The value that is cast.
        operand: Box<Expression>,
        /// The type that it gets.
        data_type: DataType,
    },
    /// `moment AT TIME ZONE zone`.
    AtTimeZone {
        moment: Box<Expression>,
        zone: Box<Expression>,
    },
    /// `EXTRACT(field FROM source)`.
    Extract {
        /// In lower case, without quotes.
        field: String,
        /// The time or interval.
        source: Box<Expression>,
    },
    /// `ARRAY[...]`, with its elements.
    Array(Vec<Expression>),
    /// `CASE ... END`.
    Case {
        /// The operand, and what follows each WHEN.
        conditions: Vec<Expression>,
        /// What follows each THEN, and ELSE.
        results: Vec<Expression>,
    },
    /// A call of a function.
    Call {
        function: QualifiedName,
        /// The values of its arguments, named or not.
        arguments: Vec<Expression>,
    },
    /// Anything else, such as a subquery.
    Other,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Literal {
    Null,
    /// `TRUE` or `FALSE`.
    Boolean(bool),
    /// The value of a string in plain quotes.
    String(String),
    /// A number, or a string in another notation.
    Other,
}

impl Display for Expression {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&one_line(&self.source[self.range.clone()]))
    }
}

impl Debug for Expression {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "`{self}`")
    }
}

impl PartialEq for Expression {
    fn eq(&self, other: &Self) -> bool {
        self.to_string() == other.to_string()
    }
}

impl Node<'_> {
    /// Reads the first child that is an expression.
    pub(super) fn expression(&self) -> Result<Expression, Error> {
        self.expression_node().map(|child| Expression::read(&child))
    }

    pub(super) fn expression_node(&self) -> Result<Self, Error> {
        self.children().find(is_expression).ok_or_else(|| self.unsupported())
    }

    /// Reads all children that are expressions.
    pub(super) fn expressions(&self) -> Vec<Expression> {
        self.children().filter(is_expression).map(|child| Expression::read(&child)).collect()
    }
}

fn is_expression(node: &Node<'_>) -> bool {
    ast::Expr::can_cast(node.kind())
}

impl Expression {
    pub(super) fn read(node: &Node<'_>) -> Self {
        node.accept();
        let kind = kind_of(node).unwrap_or(ExpressionKind::Other);
        Self { kind, source: Arc::clone(node.source()), range: node.range() }
    }

    /// Reads a default or an index key, and the COLLATE behind it. The parser takes that for a part of the expression, but the
    /// server gives it to the column or the key.
    pub(super) fn read_before_collation(node: &Node<'_>) -> Result<(Self, Option<String>), Error> {
        let is_last =
            |inner: &Node<'_>| inner.kind() == SyntaxKind::COLLATE && inner.range().end == node.range().end;
        let Some(collate) = node.descendants().find(is_last) else { return Ok((Self::read(node), None)) };
        let before = node.verbatim_of(node.range().start..collate.first()?.range().end);
        Ok((super::parse_expression(&before)?, Some(collation(&collate)?)))
    }
}

/// Reads `COLLATE name`, and returns the name as written.
pub(super) fn collation(node: &Node<'_>) -> Result<String, Error> {
    Ok(node.keywords("collate").need(SyntaxKind::COLLATION_REF)?.text())
}

fn kind_of(node: &Node<'_>) -> Option<ExpressionKind> {
    let operand = || node.expression().ok().map(Box::new);
    Some(match node.kind() {
        SyntaxKind::LITERAL => literal(node)?,
        SyntaxKind::NAME_REF => ExpressionKind::Name(node.name().ok()?),
        SyntaxKind::FIELD_EXPR => ExpressionKind::Field(node.name_parts().ok()?.pop()?),
        SyntaxKind::PAREN_EXPR => ExpressionKind::Parenthesized(operand()?),
        SyntaxKind::PREFIX_EXPR => {
            let operator = between(node, node.range().start..node.expression_node().ok()?.range().start);
            ExpressionKind::Prefix { operator, operand: operand()? }
        }
        SyntaxKind::BIN_EXPR => {
            let [left, right] = <[Expression; 2]>::try_from(node.expressions()).ok()?.map(Box::new);
            match between(node, left.range.end..right.range.start) {
                operator if operator == "at time zone" => ExpressionKind::AtTimeZone { moment: left, zone: right },
                operator => ExpressionKind::Binary { left, operator, right },
            }
        }
        SyntaxKind::CAST_EXPR => ExpressionKind::Cast { data_type: node.data_type().ok()?, operand: operand()? },
        SyntaxKind::ARRAY_EXPR if node.children().all(|element| is_expression(&element)) => {
            ExpressionKind::Array(node.expressions())
        }
        SyntaxKind::CASE_EXPR => case(node)?,
        SyntaxKind::CALL_EXPR => call(node)?,
        _ => return None,
    })
}

fn between(node: &Node<'_>, range: Range<usize>) -> String {
    one_line(&node.source()[range]).to_ascii_lowercase()
}

fn literal(node: &Node<'_>) -> Option<ExpressionKind> {
    let text = &node.source()[node.range()];
    let is_one_string = || tokens(Engine::Postgres, text).map(|token| token.kind).eq([Kind::Text]);
    Some(ExpressionKind::Literal(match node.own_tokens().next()?.kind() {
        SyntaxKind::DEFAULT_KW => return Some(ExpressionKind::Default),
        SyntaxKind::POSITIONAL_PARAM => return None,
        SyntaxKind::NULL_KW => Literal::Null,
        SyntaxKind::TRUE_KW => Literal::Boolean(true),
        SyntaxKind::FALSE_KW => Literal::Boolean(false),
        SyntaxKind::STRING if text.starts_with('\'') && is_one_string() => Literal::String(unquoted(text)),
        _ => Literal::Other,
    }))
}

fn case(node: &Node<'_>) -> Option<ExpressionKind> {
    let (mut conditions, mut results) = (node.expressions(), Vec::new());
    for branch in node.child(SyntaxKind::WHEN_CLAUSE_LIST)?.children() {
        let [condition, result] = <[Expression; 2]>::try_from(branch.expressions()).ok()?;
        conditions.push(condition);
        results.push(result);
    }
    results.extend(node.all(SyntaxKind::ELSE_CLAUSE).flat_map(|branch| branch.expressions()));
    Some(ExpressionKind::Case { conditions, results })
}

fn call(node: &Node<'_>) -> Option<ExpressionKind> {
    if let Some(extract) = node.child(SyntaxKind::EXTRACT_FN) {
        let field = unquoted(&extract.first().ok()?.text()).to_ascii_lowercase();
        return Some(ExpressionKind::Extract { field, source: Box::new(extract.expression().ok()?) });
    }
    let value = |argument: Node<'_>| argument.child(SyntaxKind::NAMED_ARG).unwrap_or(argument).expression().ok();
    let function = node.first().ok()?.qualified_name().ok()?;
    let arguments = node.child(SyntaxKind::ARG_LIST)?.all(SyntaxKind::ARG).map(value).collect::<Option<_>>()?;
    Some(ExpressionKind::Call { function, arguments })
}
