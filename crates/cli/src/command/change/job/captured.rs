//! The job of a captured migration: the project's migrate command runs it.

use crate::command::change::files;
use crate::context::Context;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::local_agent::LocalAgent;
use crate::project::Project;
use lockstep_capture::{Address, Command, Error, Job, NewColumn};
use lockstep_core::Engine;
use lockstep_core::node::Node;
use lockstep_planner::source::SourceChange;
use lockstep_presentation::sentence;

/// Names the databases that the project's own agent does not have.
pub(super) const URL_VARIABLE: &str = "LOCKSTEP_JOB_URL";

/// A job that the project here can run.
pub(super) struct Captured<'a> {
    name: &'a str,
    project: &'a Project,
    files: Vec<SourceChange>,
    /// The project's own agent, if the cluster is its.
    local: Option<LocalAgent>,
    url: Option<String>,
}

impl<'a> Captured<'a> {
    /// `None` unless a capture has written this job into the project's folder.
    pub(super) fn find(name: &'a str, context: &'a Context) -> Result<Option<Self>, Failure> {
        let Some(project) = context.project()?.filter(|project| !project.migrate.is_empty()) else {
            return Ok(None);
        };
        let (files, endpoints) = (files::read_if_any(&project.folder)?, context.endpoints()?);
        let local = Some(LocalAgent::of(&project.root)).filter(|local| local.is_among(endpoints));
        let url = std::env::var(URL_VARIABLE).ok().filter(|url| !url.is_empty());
        Ok(Job::find(&files, name).is_some().then_some(Self { name, project, files, local, url }))
    }

    /// The URL that the environment gives. It may lack `{node}`.
    pub(super) fn url(&self) -> Option<&str> {
        self.url.as_deref()
    }

    fn job(&self) -> Job<'_> {
        Job::find(&self.files, self.name).unwrap_or_else(|| unreachable!("`find` has found it"))
    }

    fn command(&self) -> Command<'_> {
        Command { words: &self.project.migrate, directory: &self.project.root }
    }

    /// The columns that `change` adds before the job.
    pub(super) fn new_columns(&self, engine: Engine, change: &lockstep_core::change::Change) -> Vec<NewColumn> {
        let is_of_change = |file: &&SourceChange| {
            file.name == change.name || change.files.iter().any(|own| own.name == file.name)
        };
        self.job().new_columns(engine, &Vec::from_iter(self.files.iter().filter(is_of_change)))
    }

    /// The node's data source name, and the same for a framework.
    fn address(&self, engine: Engine, node: &Node) -> Result<(String, Address), Failure> {
        let node = database_of(node);
        let given = self.url().map(|url| url.replace(super::NODE_PLACEHOLDER, node));
        let problem = match given.or_else(|| self.local.as_ref()?.dsn(node)) {
            None => "agents hand out no address of a database".to_owned(),
            Some(dsn) => match Address::of_node(engine, &dsn) {
                Ok(address) => return Ok((dsn, address)),
                Err(error) => error.to_string(),
            },
        };
        Err(Failure::new(Exit::Blocked, format!("job {} cannot run on {node}: {problem}", self.name)).hint(
            format!("set {URL_VARIABLE}, in which {{node}} becomes the node's name, and repeat this command"),
        ))
    }

    /// No client writes the `unused` columns.
    pub(super) async fn run(&self, engine: Engine, node: &Node, unused: &[NewColumn]) -> Result<(), Failure> {
        let (_, address) = self.address(engine, node)?;
        self.job()
            .run(self.command(), &address, schema_of(node), unused)
            .await
            .map_err(|error| self.failure(node, &error))
    }

    /// Fills the NULLs of these columns, if the node has any. Announces the columns that have some.
    pub(super) async fn catch_up(
        &self,
        engine: Engine,
        node: &Node,
        columns: &[NewColumn],
        announce: impl FnOnce(&[NewColumn]),
    ) -> Result<(), Failure> {
        let schema = schema_of(node);
        // No client writes the template.
        if schema.is_none() && self.job().is_of_tenants() {
            return Ok(());
        }
        let (dsn, address) = self.address(engine, node)?;
        let filled = async {
            let missing = NewColumn::with_nulls(columns, engine, &dsn, schema).await?;
            if missing.is_empty() {
                return Ok(true);
            }
            announce(&missing);
            self.job().catch_up(self.command(), &address, schema, &missing).await?;
            Ok(NewColumn::with_nulls(&missing, engine, &dsn, schema).await?.is_empty())
        };
        match filled.await.map_err(|error| self.failure(node, &error))? {
            true => Ok(()),
            false => {
                Err(Failure::new(Exit::Failed, sentence!(CatchUpIncomplete { job: self.name, node: node.name })))
            }
        }
    }

    fn failure(&self, node: &Node, error: &Error) -> Failure {
        Failure::new(Exit::Failed, format!("job {} failed on {}: {error}", self.name, node.name))
    }
}

/// The name of the node whose database it is in.
pub(super) fn database_of(node: &Node) -> &str {
    node.tenant_schema.as_ref().map_or(&node.name, |schema| &schema.host)
}

/// Set for a tenant that is a schema.
fn schema_of(node: &Node) -> Option<&str> {
    node.tenant_schema.as_ref().map(|_| node.name.as_str())
}
