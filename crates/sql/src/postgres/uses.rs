//! What a statement uses, with its names resolved as the server does it: innermost query first, and through aliases.
//!
//! Where the syntax does not tell, as with a name that a subquery may provide, every column that may be meant counts.

use super::Error;
use super::name::QualifiedName;
use super::node::{self, Node};
use squawk_syntax::SyntaxKind;
use squawk_syntax::ast::{self, AstNode};

/// What a statement names. An entry may repeat.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Uses {
    /// Tables and views.
    pub relations: Vec<QualifiedName>,
    /// Columns, with their relations.
    pub columns: Vec<(QualifiedName, String)>,
    /// Relations whose rows it takes as one value, as in `to_jsonb(users)`.
    pub whole_rows: Vec<QualifiedName>,
    /// The functions that it calls, built-in ones included.
    pub functions: Vec<QualifiedName>,
    /// The function behind EXECUTE of a CREATE TRIGGER.
    pub trigger_function: Option<QualifiedName>,
    /// Types, built-in ones included.
    pub types: Vec<QualifiedName>,
}

/// The names of a relation's columns in their order, if they are known.
type ColumnsOf<'a> = &'a dyn Fn(&QualifiedName) -> Option<Vec<String>>;

/// Reads one statement. `own` is the table of an index, a policy, a trigger or the like: its columns are visible everywhere, also
/// behind `NEW` and `OLD`.
///
/// # Errors
///
/// See [`Error`].
pub fn uses(sql: &str, own: Option<&QualifiedName>, columns_of: ColumnsOf<'_>) -> Result<Uses, Error> {
    node::convert(sql, |statement| {
        statement.accept();
        let mut resolver = Resolver { columns_of, scopes: Vec::new(), uses: Uses::default() };

        let described = statement.child(SyntaxKind::FROM_TABLE).and_then(|from| relation_name(&from));
        let mut sources = Vec::new();
        if let Some(own) = own.cloned().or(described) {
            let source = resolver.relation(own);
            sources.extend([source.called("new"), source.called("old"), source]);
        }
        resolver.within(Scope::of(sources), |resolver| resolver.walk(statement));
        Ok(resolver.uses)
    })
}

/// An item of FROM.
#[derive(Clone, Default)]
struct Source {
    /// Its alias, or else its own name.
    name: String,
    /// `None` for a subquery or a function: their uses are noted where they are defined.
    relation: Option<QualifiedName>,
    /// `None`: unknown.
    columns: Option<Vec<SourceColumn>>,
}

#[derive(Clone)]
struct SourceColumn {
    /// In the query.
    alias: String,
    /// In its relation.
    name: String,
}

impl Source {
    fn called(&self, name: &str) -> Self {
        Self { name: name.to_owned(), ..self.clone() }
    }

    /// `None`: unknown.
    fn has(&self, alias: &str) -> Option<bool> {
        Some(self.columns.as_ref()?.iter().any(|column| column.alias == alias))
    }

    /// The column that has this name in the query, or all columns.
    fn select(&self, alias: Option<&str>) -> Vec<(QualifiedName, String)> {
        let Some(relation) = &self.relation else { return Vec::new() };
        let Some(columns) = &self.columns else {
            return Vec::from_iter(alias.map(|name| (relation.clone(), name.to_owned())));
        };
        let selected = columns.iter().filter(|column| alias.is_none_or(|alias| column.alias == alias));
        selected.map(|column| (relation.clone(), column.name.clone())).collect()
    }
}

/// The names that one level of a query defines.
#[derive(Default)]
struct Scope {
    sources: Vec<Source>,
    /// Queries of WITH. They hide tables of the same name.
    with_queries: Vec<String>,
}

impl Scope {
    fn of(sources: Vec<Source>) -> Self {
        Self { sources, with_queries: Vec::new() }
    }

    fn of_with(with_queries: Vec<String>) -> Self {
        Self { sources: Vec::new(), with_queries }
    }
}

struct Resolver<'a> {
    columns_of: ColumnsOf<'a>,
    /// The innermost is last.
    scopes: Vec<Scope>,
    uses: Uses,
}

/// Queries and expressions.
impl Resolver<'_> {
    fn within<T>(&mut self, scope: Scope, read: impl FnOnce(&mut Self) -> T) -> T {
        self.scopes.push(scope);
        let result = read(self);
        self.scopes.pop();
        result
    }

    /// Notes all that a node uses. A loop, because a chain of operators is thousands of levels deep.
    fn walk(&mut self, root: &Node<'_>) {
        let mut pending = vec![root.clone()];
        while let Some(node) = pending.pop() {
            match node.kind() {
                SyntaxKind::SELECT
                | SyntaxKind::PAREN_SELECT
                | SyntaxKind::TABLE
                | SyntaxKind::VALUES
                | SyntaxKind::INSERT
                | SyntaxKind::UPDATE
                | SyntaxKind::DELETE
                | SyntaxKind::MERGE => self.query(&node),
                SyntaxKind::COMPOUND_SELECT => self.compound(&node),
                SyntaxKind::NAME_REF | SyntaxKind::COLUMN_NAME_REF => {
                    node.name().iter().for_each(|name| self.unqualified(name));
                }
                SyntaxKind::FIELD_EXPR => pending.extend(self.field(&node)),
                SyntaxKind::TARGET if has_token(&node, SyntaxKind::STAR) => self.all_columns(),
                SyntaxKind::TARGET | SyntaxKind::TUPLE_EXPR | SyntaxKind::ROW => {
                    // Only here does `t.*` stand for the columns. Elsewhere it is one value.
                    for item in node.children() {
                        let is_expanded = is_starred(&item)
                            && qualifier(&item).is_some_and(|source| self.qualified(&source, None));
                        pending.extend((!is_expanded).then_some(item));
                    }
                }
                SyntaxKind::CALL_EXPR => {
                    let function = called(&node);
                    pending.extend(node.children().skip(usize::from(function.is_some())));
                    self.uses.functions.extend(function);
                }
                SyntaxKind::CREATE_TRIGGER => {
                    self.uses.trigger_function = node.child(SyntaxKind::CALL_EXPR).and_then(|call| called(&call));
                    pending.extend(node.children().filter(|child| child.kind() != SyntaxKind::CALL_EXPR));
                }
                SyntaxKind::PATH_TYPE => {
                    self.uses.types.extend(node.first().and_then(|path| path.qualified_name()));
                }
                _ => pending.extend(node.children()),
            }
        }
    }

    /// UNION, INTERSECT and EXCEPT. The parser gives their WITH to the first operand.
    fn compound(&mut self, node: &Node<'_>) {
        let (mut first, mut rest) = (node.clone(), Vec::new());
        while first.kind() == SyntaxKind::COMPOUND_SELECT {
            let Ok(left) = first.first() else { return };
            rest.extend(first.children().skip(1));
            first = left;
        }
        self.walk(&first);
        let scope = Scope::of_with(with_names(&first));
        self.within(scope, |resolver| rest.iter().for_each(|operand| resolver.walk(operand)));
    }

    fn query(&mut self, node: &Node<'_>) {
        let names = with_names(node);
        if let Some(with) = node.child(SyntaxKind::WITH_CLAUSE) {
            let is_recursive = has_token(&with, SyntaxKind::RECURSIVE_KW);
            for (position, query) in with.all(SyntaxKind::WITH_TABLE).enumerate() {
                let visible = names.iter().take(if is_recursive { names.len() } else { position });
                self.within(Scope::of_with(visible.cloned().collect()), |resolver| resolver.walk(&query));
            }
        }
        self.within(Scope::of_with(names), |resolver| resolver.query_body(node));
    }

    fn query_body(&mut self, node: &Node<'_>) {
        let (mut sources, mut clauses) = (Vec::new(), Vec::new());
        for child in node.children() {
            match child.kind() {
                SyntaxKind::WITH_CLAUSE => {}
                SyntaxKind::RELATION_NAME | SyntaxKind::RELATION_NAME_REF | SyntaxKind::TABLE_RELATION_NAME => {
                    sources.extend(self.target(node, &child));
                }
                SyntaxKind::FROM_CLAUSE | SyntaxKind::USING_CLAUSE | SyntaxKind::USING_ON_CLAUSE => {
                    let (items, others): (Vec<_>, Vec<_>) = child.children().partition(is_from_item);
                    for item in items {
                        let added = self.item(&item, &sources);
                        sources.extend(added);
                    }
                    clauses.extend(others);
                }
                SyntaxKind::ORDER_BY_CLAUSE => clauses.extend(sort_keys(node, &child)),
                _ => clauses.push(child),
            }
        }
        self.within(Scope::of(sources), |resolver| clauses.iter().for_each(|clause| resolver.walk(clause)));
    }
}

/// Sources of rows.
impl Resolver<'_> {
    fn relation(&mut self, relation: QualifiedName) -> Source {
        let is_hidden = |scope: &Scope| relation.schema.is_none() && scope.with_queries.contains(&relation.name);
        if self.scopes.iter().any(is_hidden) {
            return Source { name: relation.name, ..Source::default() };
        }
        self.uses.relations.push(relation.clone());
        let column = |name: String| SourceColumn { alias: name.clone(), name };
        let columns = (self.columns_of)(&relation).map(|names| names.into_iter().map(column).collect());
        Source { name: relation.name.clone(), relation: Some(relation), columns }
    }

    /// The relation of `TABLE`, or the one that a statement writes.
    fn target(&mut self, statement: &Node<'_>, name: &Node<'_>) -> Vec<Source> {
        let Some(source) = relation_name(name).map(|name| self.relation(name)) else { return Vec::new() };
        let lists_columns = |insert: &Node<'_>| insert.child(SyntaxKind::COLUMN_TARGET_LIST).is_some();
        let takes_all = match statement.kind() {
            SyntaxKind::INSERT => !lists_columns(statement),
            SyntaxKind::MERGE => statement
                .descendants()
                .any(|part| part.kind() == SyntaxKind::MERGE_INSERT && !lists_columns(&part)),
            kind => kind == SyntaxKind::TABLE,
        };
        if takes_all {
            self.uses.columns.extend(source.select(None));
        }

        let aliases = statement.children().filter_map(|child| table_alias(&child));
        let mut sources: Vec<Source> = aliases.map(|alias| source.called(&alias)).collect();
        sources.extend((statement.kind() == SyntaxKind::INSERT).then(|| source.called("excluded")));
        sources.push(source);
        sources
    }

    /// The sources of an item of FROM. Those `before` it are visible to functions and behind LATERAL.
    fn item(&mut self, item: &Node<'_>, before: &[Source]) -> Vec<Source> {
        let alias = item.child(SyntaxKind::FROM_ALIAS);
        let joined = item.child(SyntaxKind::PAREN_EXPR).unwrap_or_else(|| item.clone());
        let sources = match (item.kind(), joined.children().find(is_from_item)) {
            (SyntaxKind::JOIN_EXPR, _) => return self.join(item, before),
            (SyntaxKind::RELATION_FROM_ITEM, _) => {
                Vec::from_iter(relation_name(item).map(|name| self.relation(name)))
            }
            (SyntaxKind::PAREN_FROM_ITEM, Some(inner)) => self.item(&inner, before),
            (kind, _) => {
                let is_lateral = kind != SyntaxKind::PAREN_FROM_ITEM || has_token(item, SyntaxKind::LATERAL_KW);
                let visible = if is_lateral { before.to_vec() } else { Vec::new() };
                self.within(Scope::of(visible), |resolver| resolver.walk(item));
                vec![Source::default()]
            }
        };
        match alias {
            Some(alias) => self.aliased(sources, &alias),
            None => sources,
        }
    }

    fn aliased(&mut self, mut sources: Vec<Source>, alias: &Node<'_>) -> Vec<Source> {
        if let Some(name) = table_alias(alias) {
            sources.iter_mut().for_each(|source| source.name.clone_from(&name));
        }
        let Some(names) = alias.child(SyntaxKind::COLUMN_LIST).and_then(|list| list.names().ok()) else {
            return sources;
        };
        match sources.as_mut_slice() {
            [only] => only.columns.iter_mut().flatten().zip(names).for_each(|(column, name)| column.alias = name),
            // The positions of a join's columns are not followed.
            joined => self.uses.columns.extend(joined.iter().flat_map(|source| source.select(None))),
        }
        sources
    }

    fn join(&mut self, node: &Node<'_>, before: &[Source]) -> Vec<Source> {
        let left = node.first().map(|item| self.item(&item, before)).unwrap_or_default();
        let Some(join) = node.child(SyntaxKind::JOIN) else { return left };
        let (items, conditions): (Vec<_>, Vec<_>) = join.children().partition(is_from_item);
        let visible = [before, &left].concat();
        let right: Vec<Source> = items.iter().flat_map(|item| self.item(item, &visible)).collect();

        if has_token(&join, SyntaxKind::NATURAL_KW) {
            self.common_columns(&left, &right);
            self.common_columns(&right, &left);
        }
        let both = [left, right].concat();
        self.within(Scope::of(both.clone()), |resolver| conditions.iter().for_each(|part| resolver.walk(part)));
        both
    }

    /// Notes the columns of one side of a NATURAL JOIN that the other side may have.
    fn common_columns(&mut self, side: &[Source], other: &[Source]) {
        for source in side {
            for column in source.columns.iter().flatten() {
                if other.iter().any(|other| other.has(&column.alias) != Some(false)) {
                    self.uses.columns.extend(source.select(Some(&column.alias)));
                }
            }
        }
    }
}

/// Names of columns.
impl Resolver<'_> {
    /// `*`.
    fn all_columns(&mut self) {
        let sources = self.scopes.last().into_iter().flat_map(|scope| &scope.sources);
        self.uses.columns.extend(sources.flat_map(|source| source.select(None)));
    }

    /// A column of the innermost query that has one of this name, or else a whole row.
    fn unqualified(&mut self, name: &str) {
        for scope in self.scopes.iter().rev() {
            self.uses.columns.extend(scope.sources.iter().flat_map(|source| source.select(Some(name))));
            if scope.sources.iter().any(|source| source.has(name) == Some(true)) {
                return;
            }
        }
        self.whole_row(name);
    }

    /// `source.column`, or without a column `source.*`. False when no source has this name.
    fn qualified(&mut self, source: &str, column: Option<&str>) -> bool {
        let sources = sources_called(&self.scopes, source);
        self.uses.columns.extend(sources.iter().flat_map(|source| source.select(column)));
        !sources.is_empty()
    }

    /// False when no source has this name.
    fn whole_row(&mut self, source: &str) -> bool {
        let sources = sources_called(&self.scopes, source);
        self.uses.whole_rows.extend(sources.iter().filter_map(|source| source.relation.clone()));
        !sources.is_empty()
    }

    /// `base.field`. Returns the base if it is a value and no source.
    fn field<'n>(&mut self, node: &Node<'n>) -> Option<Node<'n>> {
        let is_of_source = qualifier(node).is_some_and(|source| match node.last().and_then(|last| last.name()) {
            Ok(column) if !is_starred(node) => self.qualified(&source, Some(&column)),
            _ => self.whole_row(&source),
        });
        node.first().ok().filter(|_| !is_of_source)
    }
}

/// Those of the innermost scope that has any. The sources of a join share its alias.
fn sources_called<'a>(scopes: &'a [Scope], name: &str) -> Vec<&'a Source> {
    let of_scope = |scope: &'a Scope| Vec::from_iter(scope.sources.iter().filter(|source| source.name == name));
    scopes.iter().rev().map(of_scope).find(|sources| !sources.is_empty()).unwrap_or_default()
}

/// The `t` of `t.field` and of `schema.t.field`.
fn qualifier(field: &Node<'_>) -> Option<String> {
    field.first().ok()?.name_parts().ok()?.pop()
}

fn is_starred(node: &Node<'_>) -> bool {
    node.kind() == SyntaxKind::FIELD_EXPR && has_token(node, SyntaxKind::STAR)
}

fn is_from_item(node: &Node<'_>) -> bool {
    ast::FromListItem::can_cast(node.kind())
}

fn has_token(node: &Node<'_>, kind: SyntaxKind) -> bool {
    node.own_tokens().any(|token| token.kind() == kind)
}

/// `None` for a function with a syntax of its own, such as EXTRACT.
fn called(call: &Node<'_>) -> Option<QualifiedName> {
    call.first().ok()?.qualified_name().ok()
}

/// The first relation that is named within a node.
fn relation_name(node: &Node<'_>) -> Option<QualifiedName> {
    node.descendants().find(|part| part.kind() == SyntaxKind::PATH_REF)?.qualified_name().ok()
}

fn table_alias(alias: &Node<'_>) -> Option<String> {
    alias.child(SyntaxKind::TABLE_ALIAS)?.name().ok()
}

/// The names that the WITH of a query defines.
pub(super) fn with_names(query: &Node<'_>) -> Vec<String> {
    let queries = query.all(SyntaxKind::WITH_CLAUSE).flat_map(|with| with.all(SyntaxKind::WITH_TABLE));
    queries.filter_map(|query| query.first().ok()?.name().ok()).collect()
}

/// The keys of ORDER BY, without those that name a column of the result.
fn sort_keys<'n>(query: &Node<'n>, order: &Node<'n>) -> Vec<Node<'n>> {
    let lists = query.all(SyntaxKind::SELECT_CLAUSE).flat_map(|select| select.all(SyntaxKind::TARGET_LIST));
    let result_name = |target: Node<'_>| target.child(SyntaxKind::AS_NAME)?.first().ok()?.name().ok();
    let results: Vec<String> = lists.flat_map(|list| list.children()).filter_map(result_name).collect();

    let is_result =
        |key: &Node<'_>| key.first().and_then(|key| key.name()).is_ok_and(|name| results.contains(&name));
    order.children().flat_map(|list| list.children()).filter(|key| !is_result(key)).collect()
}

#[cfg(test)]
mod tests {
    use super::{QualifiedName, Uses, uses};
    use std::collections::BTreeSet;

    /// With the tables `a (id, x, y)` and `b (id, x, z)`.
    fn read(sql: &str, own: Option<&str>) -> Uses {
        let columns_of = |table: &QualifiedName| match table.printed().as_str() {
            "public.a" => Some(["id", "x", "y"].map(String::from).to_vec()),
            "public.b" => Some(["id", "x", "z"].map(String::from).to_vec()),
            _ => None,
        };
        let own = own.map(|name| QualifiedName { schema: None, name: name.to_owned() });
        uses(sql, own.as_ref(), &columns_of).unwrap_or_else(|error| panic!("{sql}: {error}"))
    }

    /// Columns as `table.column` and whole rows as `table.*`, sorted.
    fn columns(uses: &Uses) -> String {
        let columns = uses.columns.iter().map(|(table, column)| format!("{table}.{column}"));
        let all: BTreeSet<String> =
            columns.chain(uses.whole_rows.iter().map(|table| format!("{table}.*"))).collect();
        Vec::from_iter(all).join(" ")
    }

    fn check(own: Option<&str>, cases: &[(&str, &str)]) {
        let found = cases.iter().map(|(sql, expected)| (sql, columns(&read(sql, own)), expected));
        let wrong: Vec<_> = found.filter(|(_, found, expected)| found != **expected).collect();
        assert!(wrong.is_empty(), "statement, found, expected: {wrong:#?}");
    }

    #[test]
    fn the_columns_of_a_query_are_resolved() {
        check(
            None,
            &[
                ("SELECT * FROM a", "a.id a.x a.y"),
                ("TABLE a", "a.id a.x a.y"),
                ("SELECT b.*, count(*) FROM a, b", "b.id b.x b.z"),
                ("SELECT y, z, 'x' AS x FROM a, b ORDER BY x", "a.y b.z"),
                ("SELECT y FROM a ORDER BY x", "a.x a.y"),
                ("SELECT b.x FROM a AS b", "a.x"),
                ("SELECT public.a.x FROM a", "a.x"),
                ("SELECT x FROM other.a", "other.a.x"),
                ("SELECT q FROM a AS t (p, q)", "a.x"),
                ("SELECT 1 FROM a JOIN b USING (id)", "a.id b.id"),
                ("SELECT 1 FROM a NATURAL JOIN b", "a.id a.x b.id b.x"),
                ("SELECT j.z FROM ((a JOIN b ON (a.id = b.x))) j", "a.id b.x b.z"),
                ("SELECT (SELECT x + y FROM b) FROM a", "a.y b.x"),
                ("SELECT FROM a WHERE EXISTS (SELECT FROM b a WHERE a.x = 1)", "b.x"),
                ("SELECT (SELECT 1 FROM b, (SELECT x) s) FROM a", "a.x"),
                ("SELECT (SELECT 1 FROM b, LATERAL (SELECT x) s) FROM a", "b.x"),
                ("SELECT FROM a, unnest(y) u", "a.y"),
                ("WITH a AS (SELECT y AS x FROM a) SELECT x FROM a", "a.y"),
                ("WITH a AS (SELECT 1 x) SELECT z FROM b UNION SELECT x FROM a", "b.z"),
                ("SELECT x(y), extract(id FROM y), 1::x, f(id => 1) FROM a", "a.y"),
                ("SELECT (x).field, (a.y).* FROM a", "a.x a.y"),
                ("SELECT to_jsonb(a), to_jsonb(b.*) FROM a, b", "a.* b.*"),
                ("SELECT ROW(a.*) FROM a", "a.id a.x a.y"),
                ("INSERT INTO a (x) VALUES (1)", "a.x"),
                ("INSERT INTO a VALUES (1)", "a.id a.x a.y"),
                ("UPDATE a t SET y = z FROM b WHERE t.id = 1", "a.id a.y b.z"),
                ("CREATE STATISTICS s ON x, y FROM a", "a.x a.y"),
                ("CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT x FROM a; END", "a.x"),
                ("CREATE FUNCTION f() RETURNS int LANGUAGE sql AS 'SELECT x FROM a'", ""),
            ],
        );
    }

    #[test]
    fn a_part_of_a_table_sees_its_columns() {
        check(
            Some("a"),
            &[
                ("SELECT EXISTS (SELECT FROM b WHERE x = y AND z = a.id)", "a.id a.y b.x b.z"),
                ("CREATE INDEX x ON a (lower(y))", "a.y"),
                (
                    "CREATE TRIGGER id AFTER UPDATE OF x ON a FOR EACH ROW WHEN (new.y) EXECUTE FUNCTION f(id)",
                    "a.x a.y",
                ),
                ("CREATE RULE r AS ON DELETE TO a DO ALSO DELETE FROM b WHERE z = old.id", "a.id b.z"),
            ],
        );
    }

    #[test]
    fn functions_and_types_are_told_from_literals() {
        let found = read("SELECT s.f('g()'::s.t[])", None);
        let names = |names: &[QualifiedName]| Vec::from_iter(names.iter().map(ToString::to_string));
        assert_eq!([names(&found.functions), names(&found.types)], [["s.f"], ["s.t"]]);
    }
}
