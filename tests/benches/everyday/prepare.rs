//! Each release adds a nullable column, in a SQL file.

use crate::project::Project;
use crate::summary::Rounds;
use crate::{ROUNDS, TABLES};
use anyhow::Result;
use lockstep_core::Engine;
use lockstep_tests::agent::program;
use lockstep_tests::shard::Shards;
use std::path::Path;

/// The times of this program, and of the earlier one.
pub(crate) async fn run(shards: &Shards, earlier: Option<&Path>) -> Result<[Rounds; 2]> {
    let mut projects = vec![project(shards, "ours", &program()?).await?];
    if let Some(earlier) = earlier {
        projects.push(project(shards, "earlier", earlier).await?);
    }

    let mut times = <[Rounds; 2]>::default();
    for release in 1..=ROUNDS + 1 {
        for (project, times) in projects.iter().zip(&mut times) {
            let file = project.directory.join(format!("migrations/{release}_column.sql"));
            std::fs::write(file, format!("ALTER TABLE t7 ADD COLUMN extra_{release} varchar(99);"))?;
            let took = project
                .run(&format!("release prepare {release} --yes --allow prepared_select_all,more_columns"))?;
            if release > 1 {
                times.push(took);
            }
            project.run(&format!("release deployed {release}"))?;
            project.run(&format!("release finish {release} --old-release-stopped"))?;
        }
    }
    Ok(times)
}

async fn project(shards: &Shards, name: &str, program: &Path) -> Result<Project> {
    let project = Project::create(shards, name, program).await?;
    let owner = if shards.engine == Engine::Postgres { "SET ROLE shop_owner;" } else { "" };
    shards.connect(name).await.batch(&(owner.to_owned() + &String::from_iter((0..TABLES).map(table)))).await?;
    std::fs::create_dir(project.directory.join("migrations"))?;
    project.init(&[])?;
    Ok(project)
}

/// With a foreign key, a check and three indexes.
fn table(number: usize) -> String {
    format!(
        "CREATE TABLE t{number} (id int PRIMARY KEY, other_id int, name varchar(40) NOT NULL, price decimal(10, 2) DEFAULT 0,
            created timestamp NULL, CHECK (price >= 0), FOREIGN KEY (other_id) REFERENCES t{other} (id));
         CREATE INDEX t{number}_other ON t{number} (other_id); CREATE INDEX t{number}_name ON t{number} (name, created);",
        other = number / 2
    )
}
