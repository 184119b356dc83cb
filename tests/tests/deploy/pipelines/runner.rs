//! Runs the shell lines of the workflows in `deploy/ci` as their runners would. Triggers and rules are not evaluated.

use super::forge::{Forge, TOKEN};
use lockstep_tests::agent::program;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use tokio::process::Command;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Platform {
    GitHub,
    GitLab,
}

/// The colour of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Passed,
    Warning,
    Failed(i32),
}

/// A checkout of an application, with the variables and secrets of its project.
pub(super) struct Runner {
    pub(super) platform: Platform,
    pub(super) forge: Forge,
    /// By name, as the project's settings have them.
    pub(super) settings: BTreeMap<&'static str, String>,
    pub(super) commit: String,
    /// Replaces the `LOCKSTEP_TIMEOUT` of a job.
    pub(super) timeout: Option<&'static str>,
    /// Replaces the `ALLOW` of a job.
    pub(super) allow: Option<&'static str>,
    checkout: tempfile::TempDir,
}

impl Runner {
    pub(super) fn new(platform: Platform, settings: BTreeMap<&'static str, String>) -> Self {
        let checkout = tempfile::tempdir().unwrap();
        let runner = Self {
            platform,
            forge: Forge::start(),
            settings,
            commit: String::new(),
            timeout: None,
            allow: None,
            checkout,
        };
        runner.write("ci/lockstep-comment.sh", &crate::deploy::read("ci/lockstep-comment.sh"));
        runner.write(
            "deploy.sh",
            "#!/bin/sh\necho \"deployed$LOCKSTEP_TOKEN$LOCKSTEP_OPERATOR_TOKEN\" >> deployments\n",
        );
        fs::set_permissions(runner.path("deploy.sh"), fs::Permissions::from_mode(0o755)).unwrap();
        runner
    }

    pub(super) fn path(&self, file: &str) -> PathBuf {
        self.checkout.path().join(file)
    }

    pub(super) fn write(&self, file: &str, text: &str) {
        fs::create_dir_all(self.path(file).parent().unwrap()).unwrap();
        fs::write(self.path(file), text).unwrap();
    }

    /// Runs `check`, `plan`, `deploy`, `finish` or `settled`.
    pub(super) async fn run(&self, job: &str) -> Outcome {
        let read = |file: &str| serde_yaml_ng::from_str::<Value>(&crate::deploy::read(file)).unwrap();
        match self.platform {
            Platform::GitHub => self.on_github(&read(&format!("ci/github/lockstep-{job}.yml"))["jobs"][job]).await,
            Platform::GitLab => {
                self.on_gitlab(&read("ci/gitlab/lockstep.gitlab-ci.yml")[format!("lockstep-{job}")]).await
            }
        }
    }

    /// Posts a plan under a key, as a job for one of several folders would. Returns the exit code.
    pub(super) async fn comment(&self, key: &str, plan: &str) -> i32 {
        self.write("plan.md", plan);
        let mut command = self.shell(r#"sh ci/lockstep-comment.sh github 7 plan.md "$KEY""#);
        command.env("GITHUB_API_URL", &self.forge.url).env("GITHUB_REPOSITORY", "team/shop");
        command.env("COMMENT_TOKEN", TOKEN).env("KEY", key);
        finish(command).await.0
    }

    async fn on_github(&self, job: &Value) -> Outcome {
        let mut outcome = Outcome::Passed;
        for step in job["steps"].as_array().unwrap() {
            let Some(script) = step["run"].as_str() else { continue };
            assert!(!script.contains("${{"), "an expression in a script can inject commands: {script}");
            if matches!(outcome, Outcome::Failed(_))
                && !step["if"].as_str().is_some_and(|when| when.starts_with("${{ !cancelled()"))
            {
                continue;
            }
            let mut command = self.shell(script);
            command.env("GITHUB_API_URL", &self.forge.url).env("GITHUB_REPOSITORY", "team/shop");
            command.env("GITHUB_SHA", &self.commit).env("RUNNER_TEMP", self.checkout.path());
            command.env("GITHUB_STEP_SUMMARY", self.path("summary.md"));
            command.envs(self.variables(&job["env"])).envs(self.variables(&step["env"]));
            match finish(command).await {
                (0, output) if output.contains("::warning::") => outcome = Outcome::Warning,
                (0, _) => {}
                (code, _) => outcome = Outcome::Failed(code),
            }
        }
        outcome
    }

    async fn on_gitlab(&self, job: &Value) -> Outcome {
        let lines: Vec<&str> =
            job["script"].as_array().unwrap().iter().map(|line| line.as_str().unwrap()).collect();
        let mut command = self.shell(&lines.join("\n"));
        command.env("CI_API_V4_URL", &self.forge.url).env("CI_PROJECT_ID", "3").env("CI_MERGE_REQUEST_IID", "7");
        command.env("CI_COMMIT_SHA", &self.commit).env("COMMENT_TOKEN", TOKEN);
        command.env("CI_MERGE_REQUEST_DIFF_BASE_SHA", "main");
        command.envs(&self.settings).envs(self.variables(&job["variables"]));
        match finish(command).await.0 {
            0 => Outcome::Passed,
            code if job["allow_failure"]["exit_codes"][0] == code => Outcome::Warning,
            code => Outcome::Failed(code),
        }
    }

    fn variables(&self, table: &Value) -> Vec<(String, String)> {
        let resolve = |(name, value): (&String, &Value)| {
            let value = value.as_str().unwrap();
            let value = match value.trim_matches(['$', '{', '}', ' ']) {
                _ if name == "LOCKSTEP_TIMEOUT" => self.timeout.unwrap_or(value),
                _ if name == "ALLOW" => self.allow.unwrap_or(value),
                _ if !value.starts_with('$') => value,
                "github.token" => TOKEN,
                "github.event.pull_request.number" => "7",
                "github.event.pull_request.base.sha" => "main",
                // What a project has not set is empty.
                setting => {
                    let setting = setting.trim_start_matches("secrets.").trim_start_matches("vars.");
                    self.settings.get(setting).map_or("", String::as_str)
                }
            };
            (name.clone(), value.to_owned())
        };
        table.as_object().into_iter().flatten().map(resolve).collect()
    }

    fn shell(&self, script: &str) -> Command {
        let path =
            format!("{}:{}", program().unwrap().parent().unwrap().display(), std::env::var("PATH").unwrap());
        let mut command = Command::new("bash");
        command.args(["-ec", script]).current_dir(self.checkout.path()).env_clear().env("PATH", path);
        command.kill_on_drop(true);
        command
    }
}

/// The exit code, and stdout.
async fn finish(mut command: Command) -> (i32, String) {
    let output = command.output().await.unwrap();
    let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
    println!("{stdout}{}", String::from_utf8_lossy(&output.stderr));
    (output.status.code().unwrap(), stdout)
}
