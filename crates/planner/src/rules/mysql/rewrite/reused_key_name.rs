//! A unique key is dropped and added again under its name, while the old release's upserts need it.

use super::alteration;
use crate::catalog::Catalog;
use crate::fold::mysql::schema;
use crate::name::{has_word, own};
use crate::script::ScriptStatement;
use lockstep_core::Engine;
use lockstep_sql::mysql::clause::Clause;
use lockstep_sql::mysql::key::{Key, KeyKind};
use lockstep_sql::mysql::text::{self, quote, same, same_list};
use lockstep_sql::token::verbatim;

/// The statements in which each such key stays in force: under a helper's name if the new key differs, and otherwise untouched.
pub(super) fn freed(
    engine: Engine,
    mut statements: Vec<ScriptStatement>,
    catalog: &Catalog,
) -> Vec<ScriptStatement> {
    let mut at = 0;
    while at < statements.len() {
        match Replacement::find(&statements, at, catalog) {
            Some(replacement) if replacement.only_makes_way(&statements) => {
                statements.remove(replacement.add);
                statements.remove(replacement.drop);
            }
            replacement => {
                match replacement.and_then(|replacement| replacement.set_aside(engine, &statements[at])) {
                    Some(both) => _ = statements.splice(at..=at, both),
                    None => at += 1,
                }
            }
        }
    }
    statements
}

struct Replacement {
    table: String,
    old: Key,
    new: Key,
    /// Positions of the two statements. They may be equal.
    drop: usize,
    add: usize,
}

impl Replacement {
    /// The first one whose old key the statement at `drop` drops.
    fn find(statements: &[ScriptStatement], drop: usize, catalog: &Catalog) -> Option<Self> {
        let (table, clauses) = alteration(&statements[drop]).filter(|_| statements[drop].directives.is_empty())?;
        clauses.iter().find_map(|clause| {
            let Clause::DropIndex { name, .. } = clause else { return None };
            let old = Key::of(schema::index(catalog.schema.tables.get(table)?, name)?.1)?;
            let is_known = !statements[..drop].iter().filter_map(|earlier| clauses_of(earlier, table)).flatten().any(
                |earlier| matches!(earlier, Clause::DropIndex { name: other, .. } | Clause::RenameIndex { from: other, .. } if same(other, name)),
            );
            let (add, new) = (drop..statements.len()).find_map(|at| {
                clauses_of(&statements[at], table)?.iter().find_map(|later| match later {
                    Clause::AddKey(key) if same(&key.name, name) => Some((at, key.clone())),
                    _ => None,
                })
            })?;
            let is_unique = old.kind == KeyKind::Unique && new.kind == KeyKind::Unique;
            (is_unique && is_known).then(|| Self { table: table.clone(), old, new, drop, add })
        })
    }

    /// True when the same key returns, and the statements in between only redefine columns.
    fn only_makes_way(&self, statements: &[ScriptStatement]) -> bool {
        let is_alone =
            |at: usize| clauses_of(&statements[at], &self.table).is_some_and(|clauses| clauses.len() == 1);
        let keeps_name = |clause: &Clause| matches!(clause, Clause::Change { from, new, .. } if *from == new.name);
        let only_redefines = |statement: &ScriptStatement| match clauses_of(statement, &self.table) {
            Some(clauses) => clauses.iter().all(keeps_name),
            None => alteration(statement).is_some() && !has_word(&statement.sql, &self.table),
        };
        // Otherwise the catalog's definition of the key may no longer hold.
        let mut earlier = statements[..self.drop].iter().filter_map(|one| clauses_of(one, &self.table)).flatten();
        let takes_no_name = |clause: &Clause| match clause {
            Clause::Change { .. } => keeps_name(clause),
            _ => !matches!(clause, Clause::DropColumn { .. } | Clause::RenameColumn { .. }),
        };
        self.old.written() == self.new.written()
            && earlier.all(takes_no_name)
            && is_alone(self.drop)
            && is_alone(self.add)
            && statements[self.add].directives.is_empty()
            && statements[self.drop + 1..self.add].iter().all(only_redefines)
    }

    /// The rename of the old key, and the statement that drops it under that name.
    fn set_aside(&self, engine: Engine, drop: &ScriptStatement) -> Option<[ScriptStatement; 2]> {
        // One statement exchanges two keys of the same columns atomically.
        if self.drop == self.add && same_list(&self.old.columns(), &self.new.columns()) {
            return None;
        }
        let (name, aside) = (&self.old.name, own("old", &[&self.table, &self.old.name]));
        let mut tokens = text::tokens(&drop.sql);
        let at = (1..tokens.len()).find(|at| {
            let mut before =
                tokens[..*at].iter().rev().filter(|word| !word.is_word("if") && !word.is_word("exists"));
            tokens[*at].names(name) && before.nth(1).is_some_and(|word| word.is_word("drop"))
        })?;
        tokens[at] = tokens[at].renamed(&aside);

        let dropping = drop.with_sql(engine, &verbatim(&tokens));
        let drops_aside = |clause: &Clause| matches!(clause, Clause::DropIndex { name, .. } if *name == aside);
        let rename =
            format!("ALTER TABLE {} RENAME INDEX {} TO {}", quote(&self.table), quote(name), quote(&aside));
        clauses_of(&dropping, &self.table)?
            .iter()
            .any(drops_aside)
            .then(|| [drop.with_sql(engine, &rename), dropping])
    }
}

fn clauses_of<'a>(statement: &'a ScriptStatement, table: &str) -> Option<&'a [Clause]> {
    alteration(statement).filter(|(name, _)| *name == table).map(|(_, clauses)| clauses)
}
