//! Finds the tables and columns that the words of a statement mean.
//!
//! Deliberately absent: a resolution of every name. A word that is not certain stays a word, and keeps its statement on its side of
//! every operation on a namesake.

use super::identity::{Id, Identities};
use crate::catalog::Catalog;
use crate::catalog::column::Attributes;
use crate::fold::postgres::name::Name;
use crate::fold::sqlite::lookup::named;
use crate::name::bare;
use crate::rules::usage::{self, is_keyword};
use lockstep_core::Engine;
use lockstep_core::schema::Table;
use lockstep_sql::name::is_same;
use lockstep_sql::postgres::DEFAULT_SCHEMA;
use lockstep_sql::token::{Reader, Token, is_syntax, opened};
use lockstep_sql::{Kind, is_mysql};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// The keywords that a column can follow.
const BEFORE_COLUMN: &str = "add after alter and between by case change column distinct drop else exists having is like modify \
    not on or rename select set then when where";

/// Bare words that are never columns.
const RESERVED: &str = "case check column constraint current_date current_time current_timestamp current_user default distinct \
    exists false foreign if not null primary select table true unique";

/// A token that means a table or a column.
#[derive(Clone, Copy, Debug)]
pub(super) struct Mention {
    /// `None` in a statement that is no longer spelled again.
    pub(super) token: Option<usize>,
    pub(super) id: Id,
    /// True when a column of a view gets its name from this token.
    pub(super) names_output: bool,
}

/// What a statement uses.
#[derive(Clone, Debug, Default)]
pub(super) struct Mentions {
    pub(super) certain: Vec<Mention>,
    /// Its other names, also those in strings, in lower case.
    pub(super) words: BTreeSet<String>,
    /// Those of the words that stand in a definition only as a keyword, a type or a new name, as `type` does in `ALTER a TYPE bigint`.
    no_columns: BTreeSet<String>,
    /// The names of indexes and constraints in a definition, in lower case.
    pub(super) keys: BTreeSet<String>,
    /// Every table that it may mean.
    pub(super) tables: BTreeSet<Id>,
    /// The tables whose columns its `words` may mean.
    pub(super) scope: BTreeSet<Id>,
    /// The columns that its foreign keys point at.
    pub(super) referenced: BTreeSet<Id>,
    /// True when it uses columns without naming them, as `*` does.
    pub(super) takes_all_columns: bool,
}

impl Mentions {
    pub(super) fn has(&self, id: Id) -> bool {
        self.certain.iter().any(|mention| mention.id == id)
    }

    /// True when one of its `words` may be a column of this name.
    pub(super) fn may_have_column(&self, name: &str) -> bool {
        self.words.contains(name) && !self.no_columns.contains(name)
    }

    /// The same for another text, which keeps its spelling.
    pub(super) fn without_tokens(&self) -> Self {
        let certain = self.certain.iter().map(|mention| Mention { token: None, ..*mention }).collect();
        Self { certain, ..self.clone() }
    }

    /// Of a text in which nothing is certain.
    pub(super) fn add_words(&mut self, engine: Engine, text: &str) {
        usage::names(&opened(engine, text)).for_each(|word| self.add_word(word));
    }

    pub(super) fn add_word(&mut self, word: String) {
        self.no_columns.remove(&word);
        self.words.insert(word);
    }
}

/// Reads one statement in the catalog before it.
pub(super) struct Resolver<'a> {
    engine: Engine,
    catalog: &'a Catalog,
    tokens: &'a [Token],
    /// The tables that are certain, by the position of their names.
    tables: BTreeMap<usize, Source<'a>>,
}

#[derive(Clone, Copy)]
struct Source<'a> {
    key: &'a str,
    table: &'a Table,
}

impl<'a> Resolver<'a> {
    pub(super) fn new(engine: Engine, catalog: &'a Catalog, tokens: &'a [Token]) -> Self {
        Self { engine, catalog, tokens, tables: BTreeMap::new() }
    }

    /// For DDL of the table `subject`, which adds the columns `added`.
    pub(super) fn definition(mut self, subject: &str, added: &[&str], identities: &mut Identities) -> Mentions {
        let positions = 0..self.tokens.len();
        let is_subject = |at: &usize| {
            self.follows(*at, "exists on only table")
                && self.table_at(*at).is_some_and(|found| found.key == subject)
        };
        let own = positions.clone().find(is_subject);
        let parents = Vec::from_iter(positions.filter(|at| self.follows(*at, "references")));
        self.note_tables(own.into_iter().chain(parents));

        let subject_id = identities.table(subject);
        let own_table = own.and_then(|at| self.tables.get(&at)).map(|source| source.table);
        let column_at = |at: usize, identities: &mut Identities| match self.listed_for(at, "references") {
            Some(parent) => self.column_of(*self.tables.get(&parent)?, at, identities),
            None => {
                let token = &self.tokens[at];
                let existing = own_table?.columns.iter().map(|column| column.name.as_str());
                let name = existing.chain(added.iter().copied()).find(|name| token.names(name))?;
                let is_plain = Some(at) > own && self.is_column_position(at) && self.qualifier(at).is_none();
                is_plain.then(|| identities.column(subject_id, name))
            }
        };
        let mut mentions = self.mentions(identities, column_at);
        let referenced = mentions
            .certain
            .iter()
            .filter(|one| one.token.and_then(|at| self.listed_for(at, "references")).is_some());
        mentions.referenced = referenced.map(|one| one.id).collect();
        mentions.tables.insert(subject_id);
        mentions.scope.insert(subject_id);
        mentions.no_columns = self.only_outside_expressions(&mentions);
        mentions
    }

    /// The uncertain words of a definition that stand in no list, expression or string.
    fn only_outside_expressions(&self, mentions: &Mentions) -> BTreeSet<String> {
        let (mut outside, mut depth, mut has_expression) = (mentions.words.clone(), 0, false);
        for (at, token) in self.tokens.iter().enumerate() {
            depth += i32::from(token.is_symbol("(")) - i32::from(token.is_symbol(")"));
            has_expression |= is_keyword(token, "as default using where");
            let is_certain = mentions.certain.iter().any(|mention| mention.token == Some(at));
            if !is_certain && (depth > 0 || has_expression || token.kind != Kind::Word) {
                usage::names(&opened(self.engine, &token.text)).for_each(|word| _ = outside.remove(&word));
            }
        }
        outside
    }

    /// For a data statement, or the query of a view.
    pub(super) fn query(mut self, is_view: bool, identities: &mut Identities) -> Mentions {
        let positions = || 0..self.tokens.len();
        let is_source = |at: &usize| self.follows(*at, "from into join only update using") && self.ends_name(*at);
        let sources = Vec::from_iter(positions().filter(is_source));
        let count = |word: &str| self.tokens.iter().filter(|token| token.is_word(word)).count();
        let is_simple = count("with") == 0 && count("natural") == 0 && (!is_view || count("select") == 1);
        let has_unknown_source = sources.iter().any(|at| self.table_at(*at).is_none())
            || self.catalog.objects("view").any(|(view, _)| self.names(bare(view)));
        let others = Vec::from_iter(positions().filter(|at| !sources.contains(at) && !self.is_qualifier(*at)));
        let unplaced = Vec::from_iter(others.into_iter().filter_map(|at| self.table_at(at)));
        // The query of an INSERT does not see the columns of its target.
        let sees_target = ["conflict", "duplicate", "returning"].iter().any(|word| count(word) > 0);
        self.note_tables(sources.iter().copied().filter(|_| is_simple));

        let visible = self.tables.iter().filter(|(at, _)| sees_target || !self.follows(**at, "into"));
        let scope =
            BTreeMap::from_iter(visible.map(|(_, source)| source).chain(&unplaced).map(|one| (one.key, *one)));
        let only_source = scope.values().next().filter(|_| scope.len() == 1 && !has_unknown_source && is_simple);
        let column_at = |at: usize, identities: &mut Identities| {
            let source = match (self.listed_for(at, "into"), self.qualifier(at)) {
                (Some(target), _) => *self.tables.get(&target)?,
                (None, Some(qualifier)) => self.meaning(qualifier)?,
                (None, None) => *only_source?,
            };
            let gives_other_name = is_view && self.output_item(at).is_some_and(|item| !is_bare(item));
            (self.is_column_position(at) && !gives_other_name).then(|| self.column_of(source, at, identities))?
        };
        let mut mentions = self.mentions(identities, column_at);
        for mention in &mut mentions.certain {
            let is_column = identities[mention.id].table.is_some();
            mention.names_output =
                is_view && is_column && mention.token.and_then(|at| self.output_item(at)).is_some();
        }
        let named = sources.iter().filter_map(|at| self.table_at(*at)).chain(unplaced.iter().copied());
        mentions.tables.extend(named.map(|source| identities.table(source.key)));
        mentions.scope.clone_from(&mentions.tables);
        mentions.takes_all_columns = usage::reads_all_columns(self.tokens)
            || usage::inserts_by_position(self.tokens)
            || self.inserts_without_names()
            || self.tables.keys().any(|at| self.is_used_as_row(*at))
            || count("natural") > 0;
        mentions
    }

    /// For a view: each `*` or `table.*` of its select list, with that table. `None` unless all are certain.
    pub(super) fn stars(mut self) -> Option<Vec<(Range<usize>, &'a Table)>> {
        let positions = || 0..self.tokens.len();
        let sources =
            Vec::from_iter(positions().filter(|at| self.follows(*at, "from join") && self.ends_name(*at)));
        let stars = Vec::from_iter(
            (1..self.tokens.len()).filter(|at| usage::reads_all_columns(&self.tokens[at - 1..=*at])),
        );
        let selects = self.tokens.iter().filter(|token| is_keyword(token, "select with")).count();
        self.note_tables(sources.iter().copied());

        let mut from = Reader::new(self.tokens);
        from.skip_past("from");
        let has_one_source =
            sources.len() == 1 && from.take_until(&["where", "group by", "order by"]).items().len() == 1;
        let of_star = |at: usize| {
            let first = self.qualifier(at).unwrap_or(at);
            let source = match self.qualifier(at) {
                Some(qualifier) => self.meaning(qualifier)?,
                None => *self.tables.values().next().filter(|_| has_one_source)?,
            };
            let is_item = self.output_item(at)?.len() == at + 1 - first;
            let has_hidden = source.table.columns.iter().any(|column| Attributes::of(column).invisible);
            (selects == 1 && is_item && !has_hidden).then_some((first..at + 1, source.table))
        };
        stars.into_iter().map(of_star).collect()
    }

    /// For any other statement.
    pub(super) fn code(self, sql: &str, identities: &mut Identities) -> Mentions {
        let mut mentions = Mentions { takes_all_columns: true, ..Mentions::default() };
        mentions.add_words(self.engine, sql);
        let tables = self.catalog.schema.tables.keys();
        let named = Vec::from_iter(tables.filter(|key| mentions.words.contains(&bare(key).to_lowercase())));
        mentions.tables.extend(named.into_iter().map(|key| identities.table(key)));
        mentions.scope.clone_from(&mentions.tables);
        mentions
    }

    fn mentions(
        &self,
        identities: &mut Identities,
        column_at: impl Fn(usize, &mut Identities) -> Option<Id>,
    ) -> Mentions {
        let mut mentions = Mentions::default();
        for (at, token) in self.tokens.iter().enumerate() {
            let qualified = || self.meaning(at).filter(|_| self.is_qualifier(at) && self.table_at(at).is_some());
            let id = match self.tables.get(&at).copied().or_else(qualified) {
                Some(source) => Some(identities.table(source.key)),
                None => token.is_name().then(|| column_at(at, identities)).flatten(),
            };
            match id {
                Some(id) => mentions.certain.push(Mention { token: Some(at), id, names_output: false }),
                None if self.is_key_name(at) => _ = mentions.keys.insert(token.value.to_lowercase()),
                None if token.kind == Kind::Text => mentions.add_words(self.engine, &token.text),
                None => mentions.words.extend(token.name().map(|name| name.to_lowercase())),
            }
        }
        mentions.tables.extend(self.tables.values().map(|source| identities.table(source.key)));
        mentions
    }

    fn note_tables(&mut self, positions: impl IntoIterator<Item = usize>) {
        for at in positions {
            self.tables.extend(self.table_at(at).map(|source| (at, source)));
        }
    }

    /// The table that the token would mean, if it stood where a table does.
    fn table_at(&self, at: usize) -> Option<Source<'a>> {
        let (name, tables) = (self.tokens[at].name()?, &self.catalog.schema.tables);
        let (key, table) = match (self.engine, self.qualifier(at)) {
            (Engine::Postgres, schema) => {
                let schema = schema.map_or(DEFAULT_SCHEMA, |schema| &self.tokens[schema].value);
                tables.get_key_value(&Name::new(schema, &name).key())
            }
            (_, Some(_)) => None,
            (Engine::Sqlite, None) => named(tables, &name),
            (_, None) => tables.get_key_value(&name),
        }?;
        Some(Source { key, table })
    }

    fn column_of(&self, source: Source<'_>, at: usize, identities: &mut Identities) -> Option<Id> {
        let column = source.table.columns.iter().find(|column| self.tokens[at].names(&column.name))?;
        let table = identities.table(source.key);
        Some(identities.column(table, &column.name))
    }

    /// The one table that a qualifier is the name or the alias of.
    fn meaning(&self, qualifier: usize) -> Option<Source<'a>> {
        let name = self.tokens[qualifier].name()?;
        let declarations =
            (0..self.tokens.len()).filter(|at| self.tokens[*at].names(&name) && !self.is_qualifier(*at));
        let declared = |at: usize| {
            let aliased = || self.tables.iter().find(|(table, _)| self.alias_of(**table) == Some(at));
            self.tables.get(&at).or_else(|| aliased().map(|(_, source)| source)).copied()
        };
        let sources: Vec<Source<'a>> = declarations.map(declared).collect::<Option<_>>()?;
        sources.first().copied().filter(|first| sources.iter().all(|source| source.key == first.key))
    }

    /// The position of the word behind a table. It may be a keyword.
    fn alias_of(&self, table: usize) -> Option<usize> {
        let at = table + 1 + usize::from(self.tokens.get(table + 1)?.is_word("as"));
        self.tokens.get(at)?.is_name().then_some(at)
    }

    /// True when the table's name or alias also stands for its whole row, as in `row_to_json(t)`.
    fn is_used_as_row(&self, table: usize) -> bool {
        let is_argument = |at: usize| ["(", ","].iter().any(|symbol| self.tokens[at - 1].is_symbol(symbol));
        let is_row = |at: usize, own: usize| {
            is_same(self.engine, &self.tokens[at].value, &self.tokens[own].value)
                && self.tokens[at].is_name()
                && !is_keyword(&self.tokens[at], "select values")
                && !self.is_qualifier(at)
                && (is_argument(at) || self.follows(at, "select"))
        };
        [table].into_iter().chain(self.alias_of(table)).any(|own| (1..self.tokens.len()).any(|at| is_row(at, own)))
    }

    fn inserts_without_names(&self) -> bool {
        let lacks_list = |at: &usize| !Reader::new(&self.tokens[at + 1..]).is_symbol("(");
        self.tables.keys().filter(|at| self.follows(**at, "into")).any(lacks_list)
    }

    /// The table, if the position is in the list of `keyword table (columns)`.
    fn listed_for(&self, at: usize, keyword: &str) -> Option<usize> {
        let open = self.tokens[..at].iter().rposition(|token| !token.is_name() && !token.is_symbol(","))?;
        open.checked_sub(1).filter(|table| self.tokens[open].is_symbol("(") && self.follows(*table, keyword))
    }

    /// The item of a view's select list that has this position, unless that item has an alias.
    fn output_item(&self, at: usize) -> Option<&'a [Token]> {
        let mut query = Reader::new(self.tokens);
        query.skip_past("select");
        query.word("distinct");
        let items = query.take_until(&["from"]).items().into_iter().map(|item| item.rest);
        let mut own = items.filter(|item| item.as_ptr_range().contains(&std::ptr::from_ref(&self.tokens[at])));
        own.next().filter(|item| !matches!(item, [.., keyword, _] if keyword.is_word("as")))
    }

    /// True when a name stands where a column does, and not a type, a function, an alias or a keyword.
    fn is_column_position(&self, at: usize) -> bool {
        let (token, next) = (&self.tokens[at], Reader::new(&self.tokens[at + 1..]));
        let is_led = match &self.tokens[..at] {
            [.., first, second] if first.is_symbol(":") && second.is_symbol(":") => false,
            [.., before] if before.kind == Kind::Symbol => !before.is_symbol(")"),
            // `CHANGE name name`
            [.., verb, before] if is_keyword(verb, "change column") && before.names(&token.value) => true,
            [.., before] => is_keyword(before, BEFORE_COLUMN),
            [] => false,
        };
        let is_reserved = is_keyword(token, RESERVED) || (is_mysql(self.engine) && is_keyword(token, "index key"));
        is_led && !is_reserved && !next.is_symbol("(") && !next.is_symbol(".") && !is_syntax(self.tokens, at)
    }

    /// True when the name at this position, with its schema, stands behind one of these keywords.
    fn follows(&self, at: usize, keywords: &str) -> bool {
        let start = self.qualifier(at).unwrap_or(at);
        match &self.tokens[..start] {
            // `IS DISTINCT FROM`, `ON DUPLICATE KEY UPDATE`, `DO UPDATE`, `ON UPDATE` and `EXTRACT(year FROM`
            [.., first, last] if is_keyword(first, "distinct do key on") && is_keyword(last, "from update") => {
                false
            }
            [.., function, _, _, last] if function.is_word("extract") && last.is_word("from") => false,
            [.., last] => is_keyword(last, keywords),
            [] => false,
        }
    }

    /// The position of the name before the dot that precedes this position.
    fn qualifier(&self, at: usize) -> Option<usize> {
        at.checked_sub(2).filter(|before| self.is_qualifier(*before))
    }

    fn is_qualifier(&self, at: usize) -> bool {
        self.tokens[at].is_name() && Reader::new(&self.tokens[at + 1..]).is_symbol(".")
    }

    fn is_key_name(&self, at: usize) -> bool {
        self.tokens[at].is_name() && self.follows(at, "constraint index key")
    }

    /// True for the last part of a name.
    fn ends_name(&self, at: usize) -> bool {
        self.tokens[at].is_name() && !self.is_qualifier(at) && !is_keyword(&self.tokens[at], "ignore only or")
    }

    fn names(&self, name: &str) -> bool {
        self.tokens.iter().any(|token| token.names(name))
    }
}

/// True for a column by itself, with or without its table.
fn is_bare(item: &[Token]) -> bool {
    item.iter().skip(1).step_by(2).all(|token| token.is_symbol("."))
}
