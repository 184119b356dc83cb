//! In a large schema, a step reads only its own tables.

use super::stand;
use lockstep_core::footprint::{Footprint, Object, Scope};

const OBJECTS: &str = r"
    CREATE TABLE parent (id int PRIMARY KEY, a int CHECK (a > 0), KEY (a)); CREATE TABLE Parent (other int PRIMARY KEY);
    CREATE TABLE `it's ü` (id int, twice int AS (id * 2), CONSTRAINT small CHECK (id < 9), FOREIGN KEY (id) REFERENCES parent (id));
    CREATE TABLE parts (id int) PARTITION BY HASH (id) PARTITIONS 2; CREATE VIEW ids AS SELECT id FROM parent;
    CREATE TRIGGER one BEFORE INSERT ON parts FOR EACH ROW SET NEW.id = 1;
    CREATE TRIGGER two BEFORE INSERT ON parts FOR EACH ROW SET NEW.id = 2;
    CREATE PROCEDURE nothing() DO 0";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_read_of_a_scope_finds_each_kind_of_object() {
    let stand = stand().await;
    let (administrator, database) = (stand.administrator().await, stand.database());
    administrator.batch(OBJECTS).await.unwrap();
    let whole = database.schema().await.unwrap().by_owner();
    for number in 0..40 {
        administrator.batch(&format!("CREATE VIEW bystander_{number} AS SELECT 1")).await.unwrap();
    }

    assert_eq!(whole.len(), 6);
    for (name, definition) in &whole {
        let scope = Scope::of(Some(&Footprint::of([Object::whole("table", name)].into(), [].into())));
        let part = database.schema_within(&scope).await.unwrap().by_owner();
        assert_eq!(part.get(name), Some(definition), "{name}");
        assert!(part.len() <= 3, "{name}: {part:?}");
    }
}
