//! A throwaway database that stands in for a node's, so that files can be planned and rehearsed without a cluster.
//!
//! It has the schema that the applied files give, and its owner has the rights that `init` asks for.

use crate::effect::{Effect, Names};
use crate::sandbox::{Ids, Sandbox, Server};
use crate::syntax::Tokens;
use crate::{Base, Error, applied_migrations, folder};
use lockstep_core::Engine;
use lockstep_core::step::Action;
use lockstep_database::Database;
use lockstep_planner::script::{self, Directive};
use lockstep_planner::source::{Language, SourceChange};
use lockstep_planner::{Catalog, Target};
use lockstep_sql::session::{Transactions, needs_autocommit};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Where a role may stand, these name none that must be created.
const BUILT_IN_ROLES: [&str; 4] = ["public", "current_role", "current_user", "session_user"];

/// Its server ends with it.
pub struct BaseDatabase {
    /// As an agent sees it.
    pub database: Arc<dyn Database>,
    /// The statements of the base's scripts that the server has refused, each with its reason.
    pub refused: Vec<String>,
    _sandbox: Sandbox,
    _server: Server,
}

impl BaseDatabase {
    /// Loads `base`, and runs the `applied` files as they are written, except the captured ones that its history lists and those before
    /// them. It also gets the roles that these files or the `pending` ones name.
    ///
    /// # Errors
    ///
    /// [`Error::AppliedFileFails`], and those of a server.
    pub async fn build(base: &Base, applied: &[SourceChange], pending: &[SourceChange]) -> Result<Self, Error> {
        let mut server = Server::start(base).await?;
        let sandbox = server.sandbox(Ids::Usual).await?;
        let database = lockstep_database::connect(base.engine, &sandbox.address.dsn())?;
        sandbox.grant_as_to_agent(&roles_of(base.engine, applied, pending)).await?;

        let listed = applied_migrations(&sandbox, base, &database.schema().await?).await?;
        let is_listed =
            |file: &SourceChange| folder::migration_and_hash(file).is_some_and(|(name, _)| listed.contains(name));
        let first = applied.iter().rposition(is_listed).map_or(0, |last| last + 1);
        for file in &applied[first..] {
            let failed = |reason| Error::AppliedFileFails { file: file.file.shown.clone(), reason };
            let statements = statements_of(&*database, file).await?.map_err(failed)?;
            run(&sandbox, &statements).await?.map_err(failed)?;
        }
        Ok(Self { database, refused: sandbox.refused.clone(), _sandbox: sandbox, _server: server })
    }
}

/// Statements that leave the schema that the file has left on the nodes. Only the planner knows that of a plan file, and of a column
/// that the directive `as` renames. The inner error says why the file cannot be read.
async fn statements_of(
    database: &dyn Database,
    file: &SourceChange,
) -> Result<Result<Vec<String>, String>, Error> {
    let (engine, text) = (database.engine(), &file.file.text);
    let renames = |script: script::Script| {
        script.statements.iter().flat_map(|one| &one.directives).any(|one| matches!(one, Directive::As { .. }))
    };
    if file.language == Language::Sql && !script::parse(engine, text).is_ok_and(renames) {
        let texts = script::split(engine, text).map_err(|error| error.to_string());
        return Ok(texts.map(|texts| texts.into_iter().map(|text| text.sql).collect()));
    }

    let ((schema, facts), sizes) = (database.schema_with_facts().await?, database.sizes(None).await?);
    let target = Target { engine, version: sizes.engine_version };
    let plan =
        lockstep_planner::plan_change(target, file, &mut Catalog::of(schema, sizes.tables).with_facts(facts));
    Ok(plan.map_err(|error| error.to_string()).map(|plan| match file.language {
        Language::Sql => plan.plain_statements(),
        Language::Toml => {
            let of_step = |action: Action| match action {
                Action::Statements { statements, .. } => statements,
                _ => Vec::new(),
            };
            plan.change.steps.into_iter().flat_map(|step| of_step(step.forward)).collect()
        }
    }))
}

/// Runs a file in a session of its own. It gets a transaction only if it needs one: a tool may have run it without.
async fn run(sandbox: &Sandbox, statements: &[String]) -> Result<Result<(), String>, Error> {
    let (engine, session) = (sandbox.address.engine, sandbox.session().await?);
    let one_by_one = Transactions::of(engine, statements, false);
    let needs_transaction = engine == Engine::Postgres
        && one_by_one.first_separation(0, &|sql| !needs_autocommit(engine, sql)).is_some();
    let [begin, commit] = ["BEGIN", "COMMIT"].map(|sql| needs_transaction.then_some(sql));

    for sql in begin.into_iter().chain(statements.iter().map(String::as_str)).chain(commit) {
        let Err(reason) = sandbox.execute(&session, sql).await else { continue };
        // A write may need rows that only the nodes have, and an owner may be a role that only they have.
        let tokens = Tokens::of(engine, sql);
        let is_write = matches!(Effect::of(engine, &tokens, &Names::default()), Effect::Write { .. });
        if needs_transaction || !(is_write || tokens.is_about_owners_or_rights()) {
            return Ok(Err(reason));
        }
    }
    Ok(Ok(()))
}

/// The roles that the files expect to exist. MariaDB's and MySQL's users are not rehearsed.
fn roles_of(engine: Engine, applied: &[SourceChange], pending: &[SourceChange]) -> BTreeSet<String> {
    let texts = applied.iter().chain(pending).filter(|_| engine == Engine::Postgres);
    let texts = texts.flat_map(|file| script::split(engine, &file.file.text).unwrap_or_default());
    texts.flat_map(|text| roles(&Tokens::of(engine, &text.sql))).collect()
}

fn roles(tokens: &Tokens<'_>) -> Vec<String> {
    let is_of_policy = tokens.is(1, &["policy"]) && tokens.find(&["rename"]).is_none();
    let keyword = tokens.find(&["to", "from"]).filter(|_| is_of_policy || tokens.is_about_owners_or_rights());
    let positions =
        std::iter::successors(keyword.map(|at| at + 1), |at| tokens.is(at + 1, &[","]).then_some(at + 2));
    let names = positions.filter_map(|at| tokens.0.get(at)).map(|token| lockstep_sql::postgres::fold(token.text));
    names.filter(|name| !BUILT_IN_ROLES.contains(&name.as_str()) && !name.starts_with("pg_")).collect()
}

#[cfg(test)]
mod tests {
    use super::roles;
    use crate::syntax::Tokens;
    use lockstep_core::Engine::Postgres;

    #[test]
    fn roles_are_found_where_a_statement_needs_them() {
        for (sql, expected) in [
            ("GRANT SELECT (a, b) ON t TO App, \"Web\", PUBLIC WITH GRANT OPTION", "app Web"),
            ("REVOKE ALL ON t FROM app", "app"),
            ("CREATE POLICY p ON t FOR SELECT TO app USING (a IN (SELECT b FROM u))", "app"),
            ("ALTER TABLE t OWNER TO app", "app"),
            ("ALTER POLICY p ON t RENAME TO q", ""),
            ("ALTER TABLE t RENAME owner TO a", ""),
        ] {
            assert_eq!(roles(&Tokens::of(Postgres, sql)).join(" "), expected, "{sql}");
        }
    }
}
