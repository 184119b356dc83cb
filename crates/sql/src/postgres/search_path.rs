//! The search path, and the names in a statement that depend on it.

use super::node::{self, Node};
use super::uses::with_names;
use super::{Error, quote_if_needed};
use lockstep_core::Engine;
use squawk_syntax::SyntaxKind;

/// Statements that set the search path of the login, with another schema before it. `"$user"` is left out: the ledger's schema may be
/// called like the agent's role.
#[must_use]
pub fn set_search_path(first: Option<&str>) -> String {
    let first = first.map(|schema| format!("{}, ", quote_if_needed(schema))).unwrap_or_default();
    format!(
        "RESET search_path; SELECT pg_catalog.set_config('search_path', pg_catalog.concat({},
            pg_catalog.regexp_replace(pg_catalog.current_setting('search_path'), '\"[$]user\" *, *', '')), false)",
        crate::literal(Engine::Postgres, &first)
    )
}

/// Objects in different namespaces may have the same name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Namespace {
    /// Tables, views, sequences and indexes.
    Relation,
    /// Types and domains.
    Type,
    /// Functions, procedures and aggregates.
    Function,
    /// Extended statistics.
    Statistics,
}

/// What a statement does with a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lookup {
    /// It creates the object.
    Created,
    /// It creates a temporary relation.
    Temporary,
    /// It gives an object this name, which can have no schema.
    NewName,
    /// It alters or drops the object, which is no table.
    Changed,
    /// It names a table, uses a type, or calls a function.
    Used,
}

/// A name without a schema.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unqualified {
    /// The offset of its first byte.
    pub start: usize,
    /// As the server takes it.
    pub name: String,
    pub namespace: Namespace,
    /// What the statement does with it.
    pub lookup: Lookup,
}

/// The names of a statement that have no schema, in order. Those within literals and the bodies of functions are not found.
///
/// # Errors
///
/// See [`Error`].
pub fn unqualified_names(sql: &str) -> Result<Vec<Unqualified>, Error> {
    node::convert(sql, |statement| {
        statement.accept();
        let is_temporary = statement.descendants().any(|node| node.kind() == SyntaxKind::TEMP);
        let mut names = Vec::new();
        let mut pending = vec![(statement.clone(), Vec::new())];
        while let Some((parent, mut with_queries)) = pending.pop() {
            // The parser gives the WITH of a UNION to its first operand.
            let operands = std::iter::successors(Some(parent.clone()), |node| {
                node.first().ok().filter(|_| node.kind() == SyntaxKind::COMPOUND_SELECT)
            });
            let (outer, own) =
                (with_queries.len(), operands.last().map(|query| with_names(&query)).unwrap_or_default());
            with_queries.extend(own);
            for node in parent.children() {
                let is_hidden = |name: &Unqualified| {
                    parent.kind() == SyntaxKind::RELATION_FROM_ITEM && with_queries.contains(&name.name)
                };
                names.extend(read(&parent, &node).filter(|name| !is_hidden(name)));
                let visible = match node.kind() {
                    SyntaxKind::WITH_CLAUSE if !node.word("recursive") => {
                        let earlier =
                            |count: usize| Vec::from_iter(with_queries.iter().take(outer + count).cloned());
                        pending.extend(node.children().enumerate().map(|(at, query)| (query, earlier(at))));
                        continue;
                    }
                    _ if parent.kind() == SyntaxKind::COMPOUND_SELECT
                        && node.range().start == parent.range().start =>
                    {
                        &with_queries[..outer]
                    }
                    _ => &with_queries,
                };
                pending.push((node, visible.to_vec()));
            }
        }
        for name in names.iter_mut().filter(|name| is_temporary && name.lookup == Lookup::Created) {
            name.lookup = Lookup::Temporary;
        }
        names.sort_by_key(|name| name.start);
        Ok(names)
    })
}

fn read(parent: &Node<'_>, node: &Node<'_>) -> Option<Unqualified> {
    use Lookup::{Changed, Created, Used};
    use Namespace::{Function, Relation, Statistics, Type};
    use SyntaxKind as Kind;

    let (namespace, lookup) = match (parent.kind(), node.kind()) {
        // These take a bare name: the index is in its table's schema.
        (Kind::USING_INDEX | Kind::USING_INDEX_NAME | Kind::CLUSTER_ON | Kind::CLUSTER_USING_INDEX, _) => {
            return None;
        }
        (_, Kind::TABLE_NAME | Kind::VIEW | Kind::SEQUENCE) => (Relation, Created),
        (_, Kind::INDEX_REF | Kind::VIEW_REF | Kind::SEQUENCE_REF) => (Relation, Changed),
        (_, Kind::TABLE_NAME_REF | Kind::RELATION_NAME_REF | Kind::QUALIFIED_COLUMN_NAME_REF) => (Relation, Used),
        (_, Kind::TYPE_NAME | Kind::DOMAIN) => (Type, Created),
        (_, Kind::TYPE_NAME_REF | Kind::DOMAIN_REF) => (Type, Changed),
        (Kind::PATH_TYPE, Kind::PATH_REF) => (Type, Used),
        (_, Kind::FUNCTION_NAME | Kind::PROCEDURE_NAME | Kind::ROUTINE_NAME | Kind::AGGREGATE_NAME) => {
            (Function, Created)
        }
        (Kind::CALL_EXPR, Kind::NAME_REF) | (Kind::CALL, Kind::PROCEDURE_NAME_REF) => (Function, Used),
        (_, Kind::FUNCTION_NAME_REF | Kind::PROCEDURE_NAME_REF | Kind::ROUTINE_NAME_REF)
        | (Kind::AGGREGATE, Kind::PATH_REF) => (Function, Changed),
        (_, Kind::STATISTICS) => (Statistics, Created),
        (_, Kind::STATISTICS_REF) => (Statistics, Changed),
        _ => return None,
    };
    let mut parts = node.name_parts().ok()?;
    if node.kind() == Kind::QUALIFIED_COLUMN_NAME_REF {
        parts.pop();
    }
    let [name] = <[String; 1]>::try_from(parts).ok()?;
    let lookup = if lookup == Created && parent.word("rename") { Lookup::NewName } else { lookup };
    Some(Unqualified { start: node.range().start, name, namespace, lookup })
}
