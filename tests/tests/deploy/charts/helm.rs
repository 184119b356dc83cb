//! Renders the charts with Helm, and orders their containers as Helm and Argo CD would.

use crate::deploy::{deploy, succeeds};
use serde::Deserialize as _;
use serde_json::Value;
use std::path::Path;
use std::process::Command;
use tempfile::TempDir;

/// A copy of `deploy/helm`, with the example's dependency built.
pub(super) struct Charts(TempDir);

impl Charts {
    pub(super) fn new() -> Self {
        let charts = Self(tempfile::tempdir().unwrap());
        succeeds(Command::new("cp").arg("-r").arg(deploy("helm/.")).arg(charts.0.path())).unwrap();
        charts.helm(&["dependency", "update", "--skip-refresh", "web"]).expect("`cargo xtask test` installs Helm");
        charts
    }

    fn helm(&self, arguments: &[&str]) -> Result<String, String> {
        let mut helm = Command::new(Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/tools/helm/bin/helm"));
        succeeds(helm.args(arguments).current_dir(self.0.path()).env_clear().env("HOME", self.0.path()))
    }

    /// The resources of a chart, or Helm's error.
    pub(super) fn render(&self, chart: &str, values: &Value) -> Result<Vec<Value>, String> {
        std::fs::write(self.0.path().join("values.json"), values.to_string()).unwrap();
        let text = self.helm(&["template", "shop", chart, "--values", "values.json"])?;
        Ok(serde_yaml_ng::Deserializer::from_str(&text)
            .map(|document| Value::deserialize(document).unwrap())
            .collect())
    }
}

/// What deploys a chart.
#[derive(Clone, Copy, Debug)]
pub(super) enum Operation {
    HelmInstall,
    HelmUpgrade,
    HelmRollback,
    ArgoSync,
    /// A sync with the strategy `apply`, which runs no hooks.
    ArgoRollback,
}

impl Operation {
    /// The hooks before the rollout, the application's init containers and containers, and the hooks after it.
    pub(super) fn containers(self, resources: &[Value]) -> Vec<&Value> {
        let helm = ["helm.sh/hook", "helm.sh/hook-weight"];
        let argo = ["argocd.argoproj.io/hook", "argocd.argoproj.io/sync-wave"];
        let ([phases_key, weight_key], phases): (_, &[&str]) = match self {
            Self::HelmInstall => (helm, &["pre-install", "", "post-install"]),
            Self::HelmUpgrade => (helm, &["pre-upgrade", "", "post-upgrade"]),
            Self::HelmRollback => (helm, &["pre-rollback", "", "post-rollback"]),
            Self::ArgoSync => (argo, &["PreSync", "", "PostSync"]),
            Self::ArgoRollback => (argo, &[""]),
        };
        let mut ordered = Vec::new();
        for &phase in phases {
            let is_due = |resource: &&Value| annotation(resource, phases_key).split(',').any(|own| own == phase);
            let mut due = Vec::from_iter(resources.iter().filter(is_due));
            due.sort_by_key(|resource| annotation(resource, weight_key).parse().unwrap_or(0));
            for pod in due.into_iter().map(|resource| &resource["spec"]["template"]["spec"]) {
                ordered.extend(items(&pod["initContainers"]).chain(items(&pod["containers"])));
            }
        }
        ordered
    }
}

fn annotation<'a>(resource: &'a Value, key: &str) -> &'a str {
    resource["metadata"]["annotations"][key].as_str().unwrap_or_default()
}

/// None if the list is missing.
pub(super) fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
