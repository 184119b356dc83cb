//! A step that would take along an object that its plan did not know is blocked, and names it.

use super::{assert_blocked, execute, ground, position, until_session};
use lockstep_core::Engine;
use lockstep_database::Limits;
use lockstep_rehearsal::local_mysql::chosen;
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
        assert_blocked(ended, "try_it", &create);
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
        index(RETYPE, "swap the columns", "CREATE UNIQUE INDEX try_it ON users (badge)"),
        index(RETYPE, "drop the old column", "CREATE INDEX try_it ON users (id) WHERE {hidden} > 0"),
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
    let view = |change, step, create| Case { change, step, create, drop: "DROP VIEW try_it" };
    let constraint =
        |change, step, create| Case { change, step, create, drop: "ALTER TABLE users DROP CONSTRAINT try_it" };
    let cases = [
        view(DROP_COLUMN, "hide", "CREATE VIEW try_it AS SELECT * FROM users"),
        view(RENAME, "drop users.badge", "CREATE VIEW try_it AS SELECT one.badge FROM users AS one"),
        view(DROP_TABLE, "drop users", "CREATE VIEW try_it AS SELECT id FROM {hidden}"),
        constraint(
            DROP_COLUMN,
            "drop users.badge",
            "ALTER TABLE users ADD CONSTRAINT try_it CHECK ({hidden} > 0)",
        ),
        constraint(COPY, "swap users with its copy", "ALTER TABLE users ADD CONSTRAINT try_it CHECK (team > 0)"),
        index(DROP_COLUMN, "drop users.badge", "CREATE UNIQUE INDEX try_it ON users (team, {hidden})"),
        index(RENAME, "drop users.badge", "CREATE INDEX try_it ON users (badge, team)"),
        index(
            "ALTER TABLE users MODIFY badge bigint",
            "drop the old column",
            "CREATE INDEX try_it ON users ({hidden})",
        ),
        index(COPY, "swap users with its copy", "CREATE INDEX try_it ON users (team)"),
        trigger(
            DROP_COLUMN,
            "hide",
            "CREATE TRIGGER try_it BEFORE INSERT ON users FOR EACH ROW SET NEW.Badge = 1",
        ),
        trigger(DROP_TABLE, "drop users", "CREATE TRIGGER try_it BEFORE INSERT ON {hidden} FOR EACH ROW DO 0"),
    ];
    check(&ground(chosen()).await, chosen(), &cases).await;
}

/// The guard has found nothing when the statement begins to wait for its lock.
#[tokio::test(flavor = "multi_thread")]
async fn mariadb_or_mysql_sees_what_is_created_during_the_lock_wait() {
    let ground = ground(chosen()).await;
    for (name, step, create) in [
        ("index", "drop users.badge", "CREATE UNIQUE INDEX try_it ON users (team, {hidden})"),
        ("trig", "hide", "CREATE TRIGGER try_it BEFORE INSERT ON users FOR EACH ROW SET NEW.badge = 1"),
    ] {
        let name = format!("late_{name}");
        let (mut stand, plan) = Golden::of(&name, USERS, DROP_COLUMN).stand(&ground, &name).await.unwrap();
        let at = position(&plan.change.steps, step);
        execute(&mut stand, &plan.change.steps[..at]).await;
        let step = &plan.change.steps[at];
        let create = create.replace("{hidden}", hidden_name(&format!("{:?}", step.forward)));
        let (person, watcher) = (stand.agent().await.unwrap(), stand.agent().await.unwrap());
        person.batch("LOCK TABLES users WRITE").await.unwrap();
        let finish = async {
            until_session(&watcher, "Waiting for table metadata lock").await;
            person.batch(&format!("{create}; UNLOCK TABLES")).await.unwrap();
        };
        assert_blocked(tokio::join!(stand.execute(&step.name, &step.forward), finish).0, "try_it", &create);
        watcher.batch("DELETE FROM users").await.expect("the table is unlocked");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn mariadb_or_mysql_does_not_wait_for_objects_on_other_columns() {
    const OTHERS: &str =
        "CREATE TABLE teams (id int PRIMARY KEY, badge int, CONSTRAINT try_team CHECK (badge > 0));
        ALTER TABLE users ADD CONSTRAINT try_check CHECK (team > 0);
        CREATE VIEW try_view AS SELECT users.name, teams.badge FROM users JOIN teams ON teams.id = users.team";
    let ground = ground(chosen()).await;
    let (mut stand, plan) = Golden::of("others", USERS, DROP_COLUMN).stand(&ground, "others").await.unwrap();
    let person = stand.agent().await.unwrap();
    person.batch(OTHERS).await.unwrap();
    execute(&mut stand, &plan.change.steps).await;
    assert!(person.batch("SELECT badge FROM users").await.is_err());
    person.batch("SELECT * FROM try_view").await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn sqlite() {
    const REBUILD: &str = "CREATE TABLE new_users (id int PRIMARY KEY, badge int, team int, name text);
        INSERT INTO new_users SELECT * FROM users; DROP TABLE users; ALTER TABLE new_users RENAME TO users;";
    let index = |change, step, create| Case { change, step, create, drop: "DROP INDEX try_it" };
    let cases = [
        index(REBUILD, "replace users with", "CREATE UNIQUE INDEX try_it ON users (team)"),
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
