//! The schema that a capture starts from: the cluster's, or the copy of it that `init` has written into the project.

use super::files;
use crate::failure::Failure;
use crate::project::Project;
use lockstep_capture::Base;
use lockstep_client::Client;
use lockstep_core::Engine;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};

const FILE: &str = "lockstep-schema.sql";

const EXPLANATION: &str = "-- `lockstep change capture` starts from this schema when it has no token. Commit this file.\n\
                           -- To renew it, delete it and run `lockstep init` again.";

/// Begins the line of the [`Header`].
const HEADER_START: &str = "-- database: ";

#[derive(Deserialize, Serialize)]
struct Header {
    engine: Engine,
    version: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    template_schema: Option<String>,
}

/// Needs an operator's token, and for a project that describes its history table an administrator's.
pub(crate) async fn of_cluster(client: &Client, project: Option<&Project>) -> Result<Base, Failure> {
    let history = project.and_then(|project| project.history.clone());
    let dump = client.schema_dump_with(history.as_ref().map(|table| table.name.as_str())).await?;
    Ok(Base {
        engine: dump.engine,
        version: Some(dump.engine_version),
        scripts: dump.scripts,
        may_be_incomplete: true,
        template_schema: dump.template_schema,
        history,
    })
}

/// An empty database without a `schema`.
pub(crate) fn of_file(engine: Engine, schema: Option<&Path>, project: Option<&Project>) -> Result<Base, Failure> {
    let scripts = Vec::from_iter(schema.map(files::text).transpose()?);
    let history = project.and_then(|project| project.history.clone());
    Ok(Base { engine, version: None, scripts, may_be_incomplete: false, template_schema: None, history })
}

pub(crate) fn path(project: &Project) -> PathBuf {
    project.root.join(FILE)
}

/// `None` if the project has no such file.
pub(crate) fn of_project(project: &Project) -> Result<Option<Base>, Failure> {
    let path = path(project);
    if !path.exists() {
        return Ok(None);
    }
    let text = files::text(&path)?;
    let header = text.lines().find_map(|line| serde_json::from_str(line.strip_prefix(HEADER_START)?).ok());
    let Header { engine, version, template_schema } = header.ok_or_else(|| {
        Failure::usage(format!("{} has no valid line that begins with `{HEADER_START}`", path.display()))
            .hint("delete the file, and run `lockstep init` again")
    })?;
    let history = project.history.clone();
    Ok(Some(Base { engine, version, scripts: vec![text], may_be_incomplete: true, template_schema, history }))
}

/// The text of the project's file.
pub(crate) fn text(base: &Base) -> Result<String, Failure> {
    let header =
        Header { engine: base.engine, version: base.version, template_schema: base.template_schema.clone() };
    let header = serde_json::to_string(&header).map_err(anyhow::Error::from)?;
    let script = base.script().map_err(anyhow::Error::from)?;
    Ok(format!("{EXPLANATION}\n{HEADER_START}{header}\n\n{script}"))
}
