//! What other users can do with Lockstep's own tables. The server cannot exempt a table from a grant on its database.

use super::stand;
use crate::conformance::grants::as_user;
use crate::conformance::one_integer;
use lockstep_database::plain;

#[tokio::test]
async fn only_a_grant_on_the_whole_database_reaches_the_ledger() {
    let stand = stand().await;
    stand.users(1).await;
    let (_database, administrator) = (stand.claimed().await, stand.administrator().await);
    for (user, grant, reads, writes) in [
        ("of_table", "ALL ON users", false, false),
        ("reader", "SELECT ON *", true, false),
        ("of_database", "SELECT, DELETE ON *", true, true),
    ] {
        let create = format!("CREATE USER {user}@'127.0.0.1'; GRANT {grant} TO {user}@'127.0.0.1'");
        administrator.batch(&create).await.unwrap();
        let connection = plain::connect(stand.engine, &as_user(&stand.administrator_dsn, user)).await.unwrap();
        for table in [stand.meta, stand.ledger] {
            assert_eq!(connection.batch(&format!("SELECT * FROM {table}")).await.is_ok(), reads, "{user}");
            assert_eq!(connection.batch(&format!("DELETE FROM {table} LIMIT 0")).await.is_ok(), writes, "{user}");
        }
    }
    let routines = "SELECT count(*) FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = DATABASE()";
    assert_eq!(one_integer(&administrator, routines).await, 0);
}
