//! What other users of the machine can see of a job.

use crate::first_release::{copy_project, prepare_with_all_accepted, project_with, texts};
use crate::project::Shop;
use lockstep_core::Engine::{Postgres, Sqlite};

/// Notes what `ps` shows, and the modes in the temporary folder.
const MIGRATION: &str = r#"
import subprocess
import sqlalchemy as sa
from alembic import op

revision, down_revision = "upper", None


def upgrade():
    connection = op.get_bind()
    for key, name in connection.execute(sa.text("SELECT id, name FROM users")).all():
        connection.execute(sa.text("UPDATE users SET name = :name WHERE id = :key"), {"name": name.upper(), "key": key})
        look = 'ps -ww -o args= -p $PPID,$(ps -o ppid= -p $PPID | tr -d " "); cd "$TMPDIR" && stat -c "%a %n" *job* *job*/*'
        subprocess.run(f"({look}) > seen", shell=True)
"#;

/// Like `poetry run`, it passes its arguments on.
const LAUNCHER: &str = "import subprocess, sys; sys.exit(subprocess.call(sys.argv[1:]))";

async fn seen_during_job(mut shop: Shop, url: &str) -> String {
    copy_project(&shop, "concurrent/alembic");
    shop.write("alembic.ini", include_str!("../../capture/alembic/alembic.ini"));
    shop.write("versions/mark.py", MIGRATION);
    shop.write("launcher.py", LAUNCHER);
    let url = format!("url={url}");
    shop.init(&["--release", "1", "--", "python", "launcher.py", "alembic", "-x", &url, "upgrade", "head"], 0, "");
    shop.run("change capture", 0, "as a job");
    prepare_with_all_accepted(&shop, 0, "shop 2 may start");

    // Once the job has settled, it compares its rows with a snapshot.
    shop.sql(&["eu"], "UPDATE users SET name = 'ann'").await;
    shop.write("tmp/.keep", "");
    shop.variables.push(("TMPDIR", shop.root.join("tmp").display().to_string()));
    shop.run("change job upper --again", 0, "is done");
    assert_eq!(texts(&shop, "eu", "SELECT DISTINCT name FROM users").await, ["ANN"]);
    shop.read("seen")
}

#[tokio::test]
async fn the_password_of_a_job_is_on_no_command_line() {
    let mut shop = project_with(Postgres, &["eu"]).await;
    shop.variables.push(("LOCKSTEP_JOB_URL", shop.urls[0].replace("//lockstep@", "//lockstep:hunter2@")));
    let seen = seen_during_job(shop, "postgresql+psycopg://{user}:{password}@{host}:{port}/{database}").await;
    assert!(seen.matches("url=postgresql").count() == 2 && !seen.contains("hunter2"), "{seen}");
}

#[tokio::test]
async fn the_copy_of_a_sqlite_file_is_private() {
    let mut shop = project_with(Sqlite, &["eu"]).await;
    shop.variables.push(("LOCKSTEP_JOB_URL", shop.shards.agent_dsn("eu")));
    let seen = seen_during_job(shop, "{url}").await;
    let mode = |end: &str| seen.lines().find(|line| line.ends_with(end)).and_then(|line| line.split(' ').next());
    assert!(seen.contains("700 lockstep-job-") && mode("/snapshot") == Some("600"), "{seen}");
}
