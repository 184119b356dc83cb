//! A step that would take along an object that its plan did not know is blocked, and names it.

use super::{execute, ground, position};
use lockstep_core::Engine;
use lockstep_database::local_mysql::chosen;
use lockstep_database::{Error, Limits};
use lockstep_tests::golden::{Golden, Ground};
use lockstep_tests::wait::until;

const USERS: &str = "CREATE TABLE users (id int PRIMARY KEY, badge int, team int, name varchar(20));
    CREATE INDEX known ON users (badge); INSERT INTO users VALUES (1, 1, 1, 'a');";

const DROP_COLUMN: &str = "ALTER TABLE users DROP COLUMN badge";
const DROP_TABLE: &str = "DROP TABLE users";
const RENAME: &str = "ALTER TABLE users RENAME COLUMN badge TO number";

/// Somebody creates `try_it` right before the step. `{hidden}` stands for the hidden column or table.
struct Case {
    change: &'static str,
    step: &'static str,
    create: &'static str,
    drop: &'static str,
}

/// The name of the hidden column or table in a step: Lockstep's names end in a hash.
fn hidden_name(sql: &str) -> &str {
    let starts = ["lockstep_dropped_", "lockstep_hidden_", "lockstep_old_", "lockstep_other_"];
    let mut words = sql.split(|one: char| !one.is_alphanumeric() && one != '_');
    words.find(|word| starts.iter().any(|start| word.starts_with(start))).unwrap_or_default()
}

async fn check(ground: &Ground, engine: Engine, cases: &[Case]) {
    for (number, case) in cases.iter().enumerate() {
        let name = format!("unknown_{number}");
        let (mut stand, plan) = Golden::of(&name, USERS, case.change).stand(ground, &name).await.unwrap();
        let (steps, at) = (&plan.change.steps, position(&plan.change.steps, case.step));
        let (step, sql) = (&steps[at], format!("{:?}", steps[at].forward));
        execute(&mut stand, &steps[..at]).await;
        let [create, drop] = [case.create, case.drop].map(|text| text.replace("{hidden}", hidden_name(&sql)));
        let (person, watcher) = (stand.agent().await.unwrap(), stand.agent().await.unwrap());

        let ended = if engine == Engine::Postgres {
            // It is committed while the step waits for its lock, in a database whose transactions keep their snapshots.
            let isolation = format!("ALTER DATABASE {name} SET default_transaction_isolation = 'repeatable read'");
            ground.administrator(&name).await.unwrap().batch(&isolation).await.unwrap();
            person.batch(&format!("BEGIN; {create}")).await.unwrap();
            let commit = async {
                let waiting =
                    async || watcher.query("SELECT 1 FROM pg_locks WHERE NOT granted", &[]).await.unwrap();
                until("the step waits for its lock", || async { waiting().await.pop().ok_or("nobody waits") })
                    .await;
                person.batch("COMMIT").await.unwrap();
            };
            tokio::join!(stand.execute(&step.name, &step.forward), commit).0
        } else {
            person.batch(&create).await.unwrap();
            stand.execute(&step.name, &step.forward).await
        };
        let error = ended.err().unwrap_or_else(|| panic!("`{}` runs after {create}", step.name));
        let names_it =
            matches!(error.downcast_ref(), Some(Error::Blocked { problem, .. }) if problem.contains("try_it"));
        assert!(names_it, "{create}: {error:#}");
        let obstacles = stand.database().preflight(step, &Limits::default()).await;
        assert!(format!("{obstacles:?}").contains("try_it"), "{create}: {obstacles:?}");

        person.batch(&drop).await.unwrap();
        execute(&mut stand, &steps[at..]).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn postgres() {
    const RETYPE: &str = "ALTER TABLE users ALTER COLUMN badge TYPE bigint";
    let index = |change, step, create| Case { change, step, create, drop: "DROP INDEX try_it" };
    let cases = [
        index(RETYPE, "swap the forms", "CREATE UNIQUE INDEX try_it ON users (badge)"),
        index(RETYPE, "drop the old form", "CREATE INDEX try_it ON users (id) WHERE {hidden} > 0"),
        index(RENAME, "drop public.users.badge", "CREATE INDEX try_it ON users ({hidden})"),
        index(DROP_TABLE, "drop public.users", "CREATE INDEX try_it ON {hidden} (team)"),
        Case {
            change: DROP_COLUMN,
            step: "hide",
            create: "CREATE STATISTICS try_it ON badge, team FROM users",
            drop: "DROP STATISTICS try_it",
        },
        Case {
            change: DROP_COLUMN,
            step: "drop public.users.badge",
            create: "ALTER TABLE users ADD CONSTRAINT try_it CHECK ({hidden} <= team)",
            drop: "ALTER TABLE users DROP CONSTRAINT try_it",
        },
        Case {
            change: DROP_TABLE,
            step: "drop public.users",
            create: "CREATE POLICY try_it ON {hidden} USING (true)",
            drop: "DROP POLICY try_it ON {hidden}",
        },
    ];
    check(&ground(Engine::Postgres).await, Engine::Postgres, &cases).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn mariadb_or_mysql() {
    const COPY: &str = "ALTER TABLE users MODIFY id bigint NOT NULL";
    let index = |change, step, create| Case { change, step, create, drop: "DROP INDEX try_it ON users" };
    let trigger = |change, step, create| Case { change, step, create, drop: "DROP TRIGGER try_it" };
    let cases = [
        index(DROP_COLUMN, "drop users.badge", "CREATE UNIQUE INDEX try_it ON users (team, {hidden})"),
        index(RENAME, "drop users.badge", "CREATE INDEX try_it ON users (badge, team)"),
        index(
            "ALTER TABLE users MODIFY badge bigint",
            "drop the old form",
            "CREATE INDEX try_it ON users ({hidden})",
        ),
        index(COPY, "a copy of users takes the name", "CREATE INDEX try_it ON users (team)"),
        trigger(
            DROP_COLUMN,
            "hide",
            "CREATE TRIGGER try_it BEFORE INSERT ON users FOR EACH ROW SET NEW.Badge = 1",
        ),
        trigger(DROP_TABLE, "drop users", "CREATE TRIGGER try_it BEFORE INSERT ON {hidden} FOR EACH ROW DO 0"),
    ];
    check(&ground(chosen()).await, chosen(), &cases).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sqlite() {
    const REBUILD: &str = "CREATE TABLE new_users (id int PRIMARY KEY, badge int, team int, name text);
        INSERT INTO new_users SELECT * FROM users; DROP TABLE users; ALTER TABLE new_users RENAME TO users;";
    let index = |change, step, create| Case { change, step, create, drop: "DROP INDEX try_it" };
    let cases = [
        index(REBUILD, "give users its new", "CREATE UNIQUE INDEX try_it ON users (team)"),
        index(RENAME, "rename users.badge", "CREATE INDEX try_it ON users (number)"),
        index("ALTER TABLE users DROP COLUMN team", "hide", "CREATE INDEX try_it ON users (team)"),
        Case {
            change: DROP_TABLE,
            step: "drop users",
            create: "CREATE TRIGGER try_it AFTER INSERT ON {hidden} BEGIN SELECT 1; END",
            drop: "DROP TRIGGER try_it",
        },
    ];
    check(&ground(Engine::Sqlite).await, Engine::Sqlite, &cases).await;
}
