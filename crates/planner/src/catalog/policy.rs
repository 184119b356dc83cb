//! PostgreSQL's policies, which a schema keeps among the options of their table.

use crate::name::joined;
use lockstep_core::Engine;
use lockstep_core::schema::Table;
use lockstep_sql::token::{Reader, tokens};
use std::fmt::{self, Display};

const PREFIX: &str = "policy ";

/// The option of its table under which the schema has a policy.
pub(crate) fn option(policy: &str) -> String {
    format!("{PREFIX}{policy}")
}

/// The names of a table's policies.
pub(crate) fn names(table: &Table) -> impl Iterator<Item = &str> {
    table.options.keys().filter_map(|option| option.strip_prefix(PREFIX))
}

/// The clauses of a policy, from a statement or from introspection. It displays as a definition.
pub(crate) struct Policy {
    /// Its command and its roles.
    pub(crate) head: String,
    /// Which rows are visible.
    pub(crate) using: Option<String>,
    /// Which rows may be written.
    pub(crate) check: Option<String>,
}

impl Policy {
    pub(crate) fn of(clauses: &str) -> Self {
        // Introspection leaves WITH out.
        const CHECK: [&str; 2] = ["WITH CHECK", "CHECK"];
        let tokens = tokens(Engine::Postgres, clauses);
        let mut rest = Reader::new(&tokens);

        let head = rest.take_until(&["USING", CHECK[0], CHECK[1]]).text();
        let using = rest.word("USING").then(|| rest.take_until(&CHECK).text());
        let check = rest.one_of(&CHECK).map(|_| rest.text());
        Self { head, using, check }
    }

    pub(crate) fn is_restrictive(&self) -> bool {
        let tokens = tokens(Engine::Postgres, &self.head);
        // Introspection begins with the command, and a statement with AS.
        tokens.get(1).is_some_and(|token| token.is_word("restrictive"))
    }

    /// The roles of an introspected, permissive policy. `None`: all, or unknown.
    pub(crate) fn roles(&self) -> Option<Vec<String>> {
        let (_, roles) = self.head.split_once(" permissive ")?;
        let roles = Vec::from_iter(roles.split(", ").map(str::to_owned));
        roles.iter().all(|role| role != "public").then_some(roles)
    }

    pub(crate) fn conditions(&self) -> impl Iterator<Item = &str> {
        self.using.iter().chain(&self.check).map(String::as_str)
    }
}

impl Display for Policy {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let clause = |keywords, condition: &Option<String>| {
            joined(condition, "", |condition| format!(" {keywords} {condition}"))
        };
        write!(formatter, "{}{}{}", self.head, clause("USING", &self.using), clause("WITH CHECK", &self.check))
    }
}
