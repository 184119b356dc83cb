//! MySQL's limit on instant column changes.

use super::stand;
use crate::conformance::locks::step;
use crate::conformance::one_integer;
use lockstep_core::step::Assertion;
use lockstep_database::Limits;
use lockstep_sql::mysql::row_versions::RowVersionCheck;

const READS_OF_ALL_TABLES: &str = "SELECT COUNT(*) FROM performance_schema.events_statements_summary_by_digest
    WHERE DIGEST_TEXT LIKE '%INNODB_TABLES%'";

#[tokio::test]
#[ignore = "needs MySQL: `cargo xtask test --all` runs it"]
async fn all_tables_are_read_only_near_the_limit_of_row_versions() {
    let stand = stand().await;
    let (plain, administrator, database) =
        (stand.users(1).await, stand.administrator().await, stand.claimed().await);
    let assertion =
        |violations_query| Assertion { name: "room".to_owned(), violations_query, names_remedies: false };
    let check = RowVersionCheck { table: "users", used_max: 20 };
    let step = step(vec![assertion("SELECT 1 LIMIT 0".to_owned()), assertion(check.to_string())]);

    for used in 1..=check.used_max + 1 {
        let clause = if used % 2 == 1 { "ADD extra int INVISIBLE" } else { "DROP extra" };
        plain.batch(&format!("ALTER TABLE users {clause}, ALGORITHM=INSTANT")).await.unwrap();
        let obstacles = database.preflight(&step, &Limits::default()).await;
        assert_eq!(obstacles.len(), usize::from(used > check.used_max), "after {used}: {obstacles:?}");
        if used == check.used_max / 2 {
            assert_eq!(one_integer(&administrator, READS_OF_ALL_TABLES).await, 0);
        }
    }
    assert_eq!(one_integer(&administrator, READS_OF_ALL_TABLES).await, 1);
}
