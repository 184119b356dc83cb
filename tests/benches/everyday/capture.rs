//! Each release adds a field to a Django model. Django migrates a twin of the database.

use crate::project::{Project, seconds};
use crate::summary::Rounds;
use crate::{ROUNDS, TABLES};
use anyhow::{Context as _, Result};
use lockstep_tests::agent::program;
use lockstep_tests::shard::{Shards, url};
use std::path::Path;
use std::process::Command;

/// The times of the capture, and of `migrate`.
pub(crate) async fn run(shards: &Shards) -> Result<[Rounds; 2]> {
    let project = Project::create(shards, "captured", &program()?).await?;
    shards.create("migrated", 1).await;
    let tests = Path::new(env!("CARGO_MANIFEST_DIR"));
    std::fs::copy(tests.join("capture/django/manage.py"), project.directory.join("manage.py"))?;
    let migrations = project.directory.join("shop/migrations");
    std::fs::create_dir_all(&migrations)?;
    std::fs::write(migrations.join("__init__.py"), "")?;
    std::fs::write(project.directory.join("shop/models.py"), "")?;
    std::fs::write(migrations.join("0000_models.py"), first_migration())?;

    let python = tests.join("../target/tools/python-frameworks/bin/python").display().to_string();
    let words = ["env", "MIGRATIONS=9999", &python, "manage.py", "migrate"].map(str::to_owned);
    let migrate = |database: &str| {
        let mut command = Command::new(&words[0]);
        command.args(&words[1..]).env("DATABASE_URL", url(shards.engine, &shards.agent_dsn(database)));
        seconds(command.current_dir(&project.directory)).context("Django failed; cargo xtask test installs it")
    };
    migrate("captured")?;
    migrate("migrated")?;
    project.init(&words)?;

    let [mut ours, mut theirs] = <[Rounds; 2]>::default();
    for release in 1..=ROUNDS + 1 {
        let field = format!("migrations.AddField('M7', 'extra_{release}', models.IntegerField(null=True))");
        let before = if release == 1 { "0000_models".to_owned() } else { format!("{:04}_field", release - 1) };
        let text = migration(&format!("('shop', '{before}')"), &field);
        std::fs::write(migrations.join(format!("{release:04}_field.py")), text)?;
        let took = [project.run("change capture")?, migrate("migrated")?];
        if release > 1 {
            ours.push(took[0]);
            theirs.push(took[1]);
        }
        project.run(&format!(
            "release prepare {release} --yes --no-rehearsal --allow prepared_select_all,more_columns"
        ))?;
    }
    Ok([ours, theirs])
}

fn first_migration() -> String {
    let model = |number: usize| {
        format!(
            "migrations.CreateModel('M{number}', [('id', models.BigAutoField(primary_key=True)), \
             ('name', models.CharField(max_length=40, db_index=True)), ('created', models.DateTimeField(null=True)), \
             ('other', models.ForeignKey('shop.M{}', models.CASCADE, null=True))]),",
            number / 2
        )
    };
    migration("", &String::from_iter((0..TABLES).map(model)))
}

fn migration(dependencies: &str, operations: &str) -> String {
    format!(
        "from django.db import migrations, models\nclass Migration(migrations.Migration):\n    \
         dependencies = [{dependencies}]\n    operations = [{operations}]\n"
    )
}
