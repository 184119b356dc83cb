//! A Django project with a schema for each tenant, beside django-tenants' `migrate_schemas`. One round: that takes minutes.

use crate::{ANALYZE_CATALOG, await_joins, tenant};
use anyhow::{Context as _, Result, ensure};
use lockstep_core::Engine;
use lockstep_tests::cluster::{Cluster, node};
use lockstep_tests::fleet::TEMPLATE;
use std::path::Path;
use std::process::Command;
use std::time::Instant;

/// It replaces the second migration of the project that the tests capture.
const ADD_FIELD: &str = "from django.db import migrations, models
class Migration(migrations.Migration):
    dependencies = [('shop', '0001_initial')]
    operations = [migrations.AddField('Customer', 'theirs', models.IntegerField(null=True))]
";

pub(crate) async fn run(tenants: usize) -> Result<()> {
    let mut cluster = Cluster::start_configured(Engine::Postgres, 1, 1, toml::Table::new()).await;
    let (tests, project) = (Path::new(env!("CARGO_MANIFEST_DIR")), cluster.shards.directory().join("django"));
    output(Command::new("cp").arg("-r").arg(tests.join("capture/django")).arg(&project))?;
    std::fs::write(project.join("shop/migrations/0002_orders.py"), ADD_FIELD)?;
    let dsn = cluster.shards.dsn(&node(1));
    let url = lockstep_tests::shard::url(Engine::Postgres, &dsn);
    let migrate = |last: &str, arguments: &[&str]| {
        let mut python = Command::new(tests.join("../target/tools/python-frameworks/bin/python"));
        python.envs([("TENANTS", "1"), ("MIGRATIONS", last), ("DATABASE_URL", &url)]);
        output(python.arg(project.join("manage.py")).arg("migrate_schemas").args(arguments))
            .context("Django failed; cargo xtask test installs it")
    };

    migrate("2", &["--shared"])?;
    cluster.create_schema(TEMPLATE, "").await;
    migrate("1", &["--schema", TEMPLATE])?;
    let dump = output(Command::new("pg_dump").args(["--rows-per-insert=500", "--schema", TEMPLATE, &dsn]))?;
    migrate("2", &["--schema", TEMPLATE])?;
    cluster.find_schemas(TEMPLATE).await;
    cluster.kill(&node(1));
    create_tenants(&cluster, &dump, tenants).await;

    let begun = Instant::now();
    migrate("2", &["--tenant", "shop"])?;
    let theirs = begun.elapsed();

    cluster.start_agent(&node(1), &[]);
    await_joins(&cluster, tenants + 1, Instant::now()).await;
    let begun = Instant::now();
    cluster.apply("3_column", "ALTER TABLE shop_customer ADD COLUMN ours int", &[]).await;
    println!("  ADD COLUMN: {:.1?}; migrate_schemas: {theirs:.1?}", begun.elapsed());
    Ok(())
}

async fn create_tenants(cluster: &Cluster, dump: &str, tenants: usize) {
    let dump = String::from_iter(dump.split_inclusive('\n').filter(|line| !line.starts_with('\\')));
    for name in (0..tenants).map(tenant) {
        let register = format!("INSERT INTO public.customers_tenant (schema_name) VALUES ('{name}')");
        cluster.sql(&node(1), &(dump.replace(TEMPLATE, &name) + &register)).await;
    }
    cluster.sql(&node(1), ANALYZE_CATALOG).await;
}

fn output(command: &mut Command) -> Result<String> {
    let output = command.output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?)
}
