//! Options of sequences and identities.

use super::Error;
use super::data_type::DataType;
use super::node::Node;
use squawk_syntax::SyntaxKind;

/// An option of a sequence. Numbers are as written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SequenceOption {
    /// `AS type`.
    Type(DataType),
    /// `START WITH`.
    Start(String),
    /// `INCREMENT BY`.
    Increment(String),
    /// `MINVALUE`; `None` for `NO MINVALUE`.
    Minimum(Option<String>),
    /// `MAXVALUE`; `None` for `NO MAXVALUE`.
    Maximum(Option<String>),
    Cache(String),
    /// `CYCLE` or `NO CYCLE`.
    Cycle(bool),
    Restart,
    /// `OWNED BY`, `SET LOGGED` and the like, which do not bear on how it counts.
    Other,
}

impl SequenceOption {
    /// For a statement that passes the text of its options on.
    pub(super) fn read(node: &Node<'_>) -> Result<Self, Error> {
        let number = || node.expression().map(|number| number.to_string());
        Ok(match node.kind() {
            SyntaxKind::OPTION_AS_TYPE => Self::Type(node.data_type()?),
            SyntaxKind::OPTION_START => Self::Start(number()?),
            SyntaxKind::OPTION_INCREMENT => Self::Increment(number()?),
            SyntaxKind::OPTION_MIN_VALUE => Self::Minimum(Some(number()?)),
            SyntaxKind::OPTION_NO_MIN_VALUE => Self::Minimum(None),
            SyntaxKind::OPTION_MAX_VALUE => Self::Maximum(Some(number()?)),
            SyntaxKind::OPTION_NO_MAX_VALUE => Self::Maximum(None),
            SyntaxKind::OPTION_CACHE => Self::Cache(number()?),
            SyntaxKind::OPTION_CYCLE => Self::Cycle(true),
            SyntaxKind::OPTION_NO_CYCLE => Self::Cycle(false),
            SyntaxKind::OPTION_RESTART => Self::Restart,
            _ => Self::Other,
        })
    }

    /// Reads the children that follow the name of the sequence.
    pub(super) fn read_after(statement: &Node<'_>, name: &Node<'_>) -> Result<Vec<Self>, Error> {
        let options = statement.children().filter(|child| child.range().start >= name.range().end);
        options.map(|option| Self::read(&option)).collect()
    }
}
