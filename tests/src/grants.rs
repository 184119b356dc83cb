//! The roles of the tests. The agent has the rights that the docs recommend: its statements are taken from there. The owner makes the
//! tables, and the application only reads and writes rows. An administrator is needed only to set a server up, or to inject a fault.

use lockstep_core::Engine;
use lockstep_database::Error;
use lockstep_database::plain::Connection;
use tokio::sync::Mutex;

pub(crate) const AGENT: &str = "lockstep";
pub(crate) const OWNER: &str = "shop_owner";
pub(crate) const APPLICATION: &str = "shop_app";

/// What docs/operate/grants.md takes for granted.
const POSTGRES_SHOP: &str = "CREATE ROLE shop_owner LOGIN;
CREATE ROLE shop_app LOGIN;
GRANT CREATE ON SCHEMA public TO shop_owner;
ALTER DEFAULT PRIVILEGES FOR ROLE shop_owner GRANT SELECT, INSERT, UPDATE, DELETE ON TABLES TO shop_app;
ALTER DEFAULT PRIVILEGES FOR ROLE shop_owner GRANT USAGE ON SEQUENCES TO shop_app;
";

const MYSQL_SHOP: &str = "CREATE USER IF NOT EXISTS shop_owner@'127.0.0.1', shop_app@'127.0.0.1';
GRANT ALL ON shop.* TO shop_owner@'127.0.0.1';
GRANT SELECT, INSERT, UPDATE, DELETE, EXECUTE ON shop.* TO shop_app@'127.0.0.1';
";

/// Creates the three roles, and grants them their rights in the database of an administrator's connection.
pub(crate) async fn give(engine: Engine, administrator: &Connection, database: &str) -> Result<(), Error> {
    const PAGE: &str = include_str!("included/grants.md");
    /// PostgreSQL fails one of two sessions that change a role at once.
    static ALONE: Mutex<()> = Mutex::const_new(());
    let (shop, page) = match engine {
        Engine::Postgres => (POSTGRES_SHOP, PAGE),
        Engine::Mariadb | Engine::Mysql => {
            (MYSQL_SHOP, PAGE.split_once("## MariaDB and MySQL").expect("the page has that section").1)
        }
        Engine::Sqlite => return Ok(()),
    };
    let agent = page.split("```").find_map(|block| block.strip_prefix("sql\n")).expect("the page has SQL");
    let grants =
        [shop, agent].concat().replace("shop.*", &format!("`{database}`.*")).replace(" IDENTIFIED BY '...'", "");
    let lines = grants.lines().filter(|line| engine == Engine::Mysql || !line.ends_with("MySQL only"));
    let statements = lines.filter_map(|line| Some(line.split_once(';')?.0));
    let (roles, rights): (Vec<_>, Vec<_>) =
        statements.partition(|sql| sql.starts_with("CREATE ROLE") || sql.starts_with("CREATE USER"));
    let _alone = ALONE.lock().await;
    for role in roles {
        // The databases of one server share its roles.
        let _ = administrator.batch(role).await;
    }
    administrator.batch(&rights.join(";\n")).await
}

/// The right that docs/operate/grants.md adds for databases with routines of other users.
pub(crate) async fn show_routines(engine: Engine, administrator: &Connection) -> Result<(), Error> {
    let right = match engine {
        Engine::Mariadb => "SELECT ON mysql.proc",
        Engine::Mysql => "SHOW_ROUTINE ON *.*",
        Engine::Postgres | Engine::Sqlite => return Ok(()),
    };
    administrator.batch(&format!("GRANT {right} TO lockstep@'127.0.0.1'")).await
}

/// The rights that docs/operate/grants.md adds for databases with triggers of other users.
pub(crate) async fn set_definers(engine: Engine, administrator: &Connection) -> Result<(), Error> {
    let grant =
        async |right: &str| administrator.batch(&format!("GRANT {right} ON *.* TO lockstep@'127.0.0.1'")).await;
    match engine {
        Engine::Mariadb => grant("SET USER").await,
        Engine::Mysql if grant("SYSTEM_USER, SET_ANY_DEFINER").await.is_err() => {
            grant("SYSTEM_USER, SET_USER_ID").await
        }
        _ => Ok(()),
    }
}

/// Somebody's data source name, from an administrator's.
pub(crate) fn as_user(dsn: &str, user: &str) -> String {
    dsn.replace("user=postgres", &format!("user={user}")).replace("//root@", &format!("//{user}@"))
}
