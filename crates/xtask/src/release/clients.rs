//! The packages for Python and TypeScript. Each is installed into an empty project, which opens a session.

use super::agent::Agent;
use super::{Release, VERSION, command_in};
use crate::chore::run;
use crate::tools;
use anyhow::Result;
use std::fs;
use std::path::Path;
use std::process::Command;

const PYTHON_APPLICATION: &str = r#"
import os
from lockstep import Options, Session
options = Options(endpoints=[os.environ["ENDPOINT"]], token=os.environ["TOKEN"], app="shop")
with Session(options) as session, session.guard() as guard:
    print("session", session.id, "has schema version", guard.version)
"#;

const NODE_APPLICATION: &str = r#"
import { Session } from "lockstep-client";
const session = await Session.open({ endpoints: [process.env.ENDPOINT], token: process.env.TOKEN, app: "shop" });
await session.run((guard) => console.log("session", session.id, "has schema version", guard.version));
await session.close();
"#;

pub(super) fn make_and_try_python(release: &Release<'_>, agent: &Agent) -> Result<()> {
    let folder = release.scratch.join("python");
    let python = |environment: &str| command_in(&folder, &format!("./{environment}/bin/python"));
    let install = |environment: &str, requirement: &str| {
        run(command_in(&folder, "python3").args(["-m", "venv", environment]))?;
        run(python(environment).args(["-m", "pip", "install", "--quiet", requirement]))
    };
    fs::create_dir(&folder)?;
    fs::write(folder.join("application.py"), PYTHON_APPLICATION)?;

    install("builder", "build==1.*")?;
    let package = release.source.clone.join("clients/python");
    run(python("builder").args(["-m", "build", "--outdir"]).arg(&release.files).arg(package))?;

    let file = format!("{}/lockstep_client-{VERSION}", release.files.display());
    for (environment, requirement) in [
        ("wheel", format!("{file}-py3-none-any.whl")),
        ("sdist", format!("{file}.tar.gz")),
        ("git", format!("git+{}#subdirectory=clients/python", release.source.url)),
    ] {
        install(environment, &requirement)?;
        open_session(python(environment).arg("application.py"), agent)?;
    }
    Ok(())
}

pub(super) fn make_and_try_typescript(release: &Release<'_>, agent: &Agent) -> Result<()> {
    let npm = |folder: &Path| {
        let mut npm = command_in(folder, "npm");
        npm.args(["--no-audit", "--no-fund", "--loglevel=warn"]);
        tools::add_node(&mut npm)?;
        anyhow::Ok(npm)
    };
    let package = release.source.clone.join("clients/typescript");
    run(npm(&package)?.args(["ci", "--ignore-scripts"]))?;
    run(npm(&package)?.args(["pack", "--pack-destination"]).arg(&release.files))?;

    let folder = release.scratch.join("node");
    fs::create_dir(&folder)?;
    fs::write(folder.join("package.json"), r#"{ "type": "module" }"#)?;
    fs::write(folder.join("application.js"), NODE_APPLICATION)?;
    run(npm(&folder)?.arg("install").arg(release.files.join(format!("lockstep-client-{VERSION}.tgz"))))?;
    open_session(tools::add_node(command_in(&folder, "node").arg("application.js"))?, agent)
}

fn open_session(application: &mut Command, agent: &Agent) -> Result<()> {
    run(application.env("ENDPOINT", &agent.endpoint).env("TOKEN", &agent.token))
}
