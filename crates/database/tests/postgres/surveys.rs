//! A survey of many tenants gives each the answers that it would get alone.

use super::stand;
use super::tenants::{OBJECTS, tenant};
use crate::conformance::{Stand, execute, forward, one_integer, owner, statements};
use futures_util::future::join_all;
use lockstep_core::footprint::{Footprint, Object, Scope};
use lockstep_core::step::{Action, Assertion, Phase};
use lockstep_core::tenant_schema::Part;
use lockstep_core::{Engine, Step, Version};
use lockstep_database::{DataSource, Database, Host, HostSchemas, Options, Survey};
use std::sync::Arc;

async fn schemas(stand: &Stand, names: &[&str], objects: &str) -> Vec<Arc<dyn Database>> {
    let host_schemas = Some(HostSchemas { template: "template".to_owned(), shared: Vec::new() });
    let options = Options { host_schemas, ..Options::default() };
    let host = Arc::new(Host::new(Engine::Postgres, &DataSource::fixed(&stand.dsn), &options).unwrap());
    let (plain, mut tenants) = (stand.plain().await, Vec::new());
    for name in names {
        plain.batch(&format!(r#"CREATE SCHEMA "{name}"; SET search_path = "{name}"; {objects}"#)).await.unwrap();
        let tenant = host.tenant_named(name).unwrap();
        tenant.claim(&owner(name)).await.unwrap();
        tenants.push(tenant);
    }
    tenants
}

fn scope(name: &str) -> Scope {
    Scope::of(Some(&Footprint::of([Object::whole("table", name)].into(), [].into())))
}

fn add_column(table: &str) -> Step {
    let add = statements(&[&format!("ALTER TABLE {table} ADD COLUMN extra int")]);
    Step { targets: vec![table.to_owned()], ..Step::new("add", Phase::Expand, add, None) }
}

async fn survey_all(tenants: &[Arc<dyn Database>], object: &str) -> Vec<Option<Survey>> {
    let step =
        Step { part: Some(Part::Tenants { template: "template".to_owned() }), ..add_column("template.plain") };
    let scope = scope(object);
    join_all(tenants.iter().map(|tenant| tenant.survey(Version(1), &scope, Some(&step)))).await
}

#[tokio::test]
async fn each_tenant_gets_its_own_ledger_and_objects() {
    let stand = stand().await;
    let tenants = schemas(&stand, &["acme", "acme_2", "Acme.eu", "null"], OBJECTS).await;
    for version in 1..=2 {
        execute(&tenants[0], &forward(version, Action::Nothing)).await.unwrap();
        execute(&tenants[1], &forward(version, Action::Nothing)).await.unwrap();
    }
    let differences = r#"ALTER TABLE acme_2.plain ADD c int; DROP VIEW "Acme.eu".ids; ALTER TYPE "null".mood ADD VALUE 'sad';
        UPDATE acme_2.lockstep_ledger SET state = 'claimed' WHERE version = 1"#;
    stand.administrator().await.batch(differences).await.unwrap();

    let wholes = join_all(tenants.iter().map(async |tenant| tenant.schema().await.unwrap().hashed())).await;
    for name in wholes[0].0.keys() {
        for (at, survey) in survey_all(&tenants, name).await.into_iter().map(Option::unwrap).enumerate() {
            let (part, whole) = (survey.schema.hashed().0, &wholes[at].0);
            assert_eq!(part.get(name), whole.get(name), "{name} of tenant {at}");
            assert!(part.keys().all(|name| whole.contains_key(name)), "tenant {at} has {part:?}");
            assert_eq!(survey.database_id, tenants[at].ledger().await.unwrap().database_id);
            assert_eq!(survey.rows.len(), [1, 2, 0, 0][at]);
        }
    }
}

#[tokio::test]
async fn only_the_tenants_with_an_obstacle_need_a_visit() {
    let stand = stand().await;
    let names = Vec::from_iter((0..40).map(|number| format!("t{number}")));
    let tenants =
        schemas(&stand, &Vec::from_iter(names.iter().map(String::as_str)), "CREATE TABLE plain (a int)").await;
    let (administrator, holder) = (stand.administrator().await, stand.administrator().await);
    let columns = Vec::from_iter((1..1_600).map(|number| format!("ADD c{number} int"))).join(", ");
    let obstacles = format!(
        "ALTER TABLE t3.plain OWNER TO postgres; ALTER TABLE t5.plain {columns}; UPDATE t7.lockstep_meta SET format = 99"
    );
    administrator.batch(&obstacles).await.unwrap();
    holder.batch("BEGIN; SELECT FROM t35.plain").await.unwrap();

    let need_visits = async || {
        let surveys = survey_all(&tenants, "template.plain").await;
        Vec::from_iter(
            (0..tenants.len()).filter(|at| !surveys[*at].as_ref().is_some_and(|survey| survey.is_ready)),
        )
    };
    let sessions = async || {
        one_integer(&administrator, "SELECT count(*) FROM pg_stat_activity WHERE usename = 'lockstep'").await
    };
    let before = sessions().await;
    assert_eq!(need_visits().await, [3, 5, 7, 35]);
    assert!(sessions().await <= before + 1);

    for trouble in ["ROLLBACK; BEGIN; LOCK t0.lockstep_ledger", "ROLLBACK; DROP SCHEMA t0 CASCADE"] {
        holder.batch(trouble).await.unwrap();
        let visited = need_visits().await;
        assert!(
            visited.contains(&0) && visited.len() < tenants.len(),
            "{trouble} fails only its batch: {visited:?}"
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_step_is_ready_only_if_its_preflight_has_nothing_more_to_check() {
    let stand = stand().await;
    let (plain, tenant) = (stand.users(1).await, tenant(&stand).await);
    let is_ready = async |step: &Step| {
        tenant.survey(Version::BASELINE, &scope("public.users"), Some(step)).await.unwrap().is_ready
    };
    let add = add_column("public.users");
    assert!(is_ready(&add).await);

    let check =
        Assertion { name: "no row".to_owned(), violations_query: "SELECT 1".to_owned(), names_remedies: false };
    for step in [
        add_column("users"),
        Step { preconditions: vec![check], ..add.clone() },
        Step { forward: statements(&["CALL may_commit()"]), ..add.clone() },
        Step { revert: Some(statements(&["DO $$ BEGIN COMMIT; END $$"])), ..add.clone() },
    ] {
        assert!(!is_ready(&step).await, "{step:?}");
    }
    plain.batch("ALTER DATABASE shard SET default_transaction_read_only = on").await.unwrap();
    assert!(!is_ready(&Step::new("nothing", Phase::Expand, Action::Nothing, None)).await);
}
