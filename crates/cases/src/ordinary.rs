//! Upgrades of ordinary operations on two tables. No name is used twice, so both releases can run, whichever are combined.

use crate::{Case, Kind};
use lockstep_core::Engine;
use std::collections::BTreeMap;

const BEFORE: &str = "
CREATE TABLE shop (id int NOT NULL PRIMARY KEY, city varchar(30));
CREATE TABLE item (id int NOT NULL PRIMARY KEY, shop_id int, code varchar(30), stock int NOT NULL, price int, sold int, fax int,
  CONSTRAINT item_shop FOREIGN KEY (shop_id) REFERENCES shop (id));
CREATE INDEX item_by_shop ON item (shop_id);
CREATE INDEX item_by_price ON item (price, stock);
CREATE UNIQUE INDEX item_code ON item (code);
INSERT INTO shop VALUES (1, 'Oslo'), (2, NULL);
INSERT INTO item VALUES (1, 1, 'a', 11, 21, 31, 41), (2, 2, NULL, 12, 22, NULL, NULL);";

/// One file. A word in braces stands for the present name of a table or column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Operation {
    sql: &'static str,
    /// The old and the new name.
    renames: Option<[&'static str; 2]>,
}

const fn plain(sql: &'static str) -> Operation {
    Operation { sql, renames: None }
}

const fn rename(sql: &'static str, from: &'static str, to: &'static str) -> Operation {
    Operation { sql, renames: Some([from, to]) }
}

const OF_ALL: [Operation; 13] = [
    plain("ALTER TABLE {item} ADD COLUMN note varchar(20)"),
    plain("ALTER TABLE {shop} ADD COLUMN rating int NOT NULL DEFAULT 3"),
    plain("ALTER TABLE {item} DROP COLUMN fax"),
    plain("CREATE INDEX item_by_code ON {item} ({code}, {price})"),
    plain("CREATE UNIQUE INDEX item_place ON {item} ({stock}, id)"),
    plain(
        "CREATE TABLE tag (id int NOT NULL PRIMARY KEY, item_id int, CONSTRAINT tag_item FOREIGN KEY (item_id) REFERENCES {item} (id))",
    ),
    plain("UPDATE {item} SET sold = 0 WHERE sold IS NULL"),
    rename("ALTER TABLE {item} RENAME COLUMN price TO cost", "price", "cost"),
    rename("ALTER TABLE {item} RENAME COLUMN stock TO amount", "stock", "amount"),
    rename("ALTER TABLE {item} RENAME COLUMN code TO label", "code", "label"),
    rename("ALTER TABLE {item} RENAME COLUMN shop_id TO store_id", "shop_id", "store_id"),
    rename("ALTER TABLE item RENAME TO product", "item", "product"),
    rename("ALTER TABLE shop RENAME TO store", "shop", "store"),
];

const OF_POSTGRES: [Operation; 8] = [
    plain("ALTER TABLE {item} ALTER {stock} TYPE bigint"),
    plain("ALTER TABLE {item} ALTER {price} TYPE bigint"),
    plain("ALTER TABLE {item} ALTER {code} TYPE varchar(60)"),
    plain("ALTER TABLE {shop} ALTER city SET DEFAULT 'Rome'"),
    plain("ALTER TABLE {item} ADD CONSTRAINT in_stock CHECK ({stock} >= 0)"),
    plain("DROP INDEX item_by_price"),
    plain(
        "ALTER TABLE {item} DROP CONSTRAINT item_shop; ALTER TABLE {item} ADD CONSTRAINT of_shop FOREIGN KEY ({shop_id}) REFERENCES {shop} (id)",
    ),
    plain("CREATE VIEW offer AS SELECT id, {shop_id} AS seller FROM {item}"),
];

const OF_MYSQL: [Operation; 6] = [
    plain("ALTER TABLE {item} MODIFY {stock} bigint NOT NULL"),
    plain("ALTER TABLE {item} MODIFY {price} bigint"),
    plain("ALTER TABLE {item} MODIFY {code} varchar(60)"),
    plain("ALTER TABLE {shop} ALTER city SET DEFAULT 'Rome'"),
    plain("DROP INDEX item_by_price ON {item}"),
    plain(
        "ALTER TABLE {item} DROP FOREIGN KEY item_shop; ALTER TABLE {item} ADD CONSTRAINT of_shop FOREIGN KEY ({shop_id}) REFERENCES {shop} (id)",
    ),
];

const OF_SQLITE: [Operation; 1] = [plain("DROP INDEX item_by_price")];

/// They are independent: any order gives the same schema and rows.
#[must_use]
pub fn operations(engine: Engine) -> Vec<Operation> {
    let own: &[Operation] = match engine {
        Engine::Postgres => &OF_POSTGRES,
        Engine::Mariadb | Engine::Mysql => &OF_MYSQL,
        Engine::Sqlite => &OF_SQLITE,
    };
    [&OF_ALL, own].concat()
}

/// The upgrade that has these operations, in this order.
#[must_use]
pub fn upgrade(name: &str, operations: &[Operation]) -> Case {
    let mut names = BTreeMap::from(["item", "shop", "shop_id", "code", "stock", "price"].map(|name| (name, name)));
    let file = |Operation { sql, renames }: &Operation| {
        let text = names
            .iter()
            .fold(format!("{sql};\n"), |text, (first, now)| text.replace(&format!("{{{first}}}"), now));
        names.extend(renames.map(|[from, to]| (from, to)));
        text
    };
    Case::new(Kind::Upgrade, name, BEFORE, operations.iter().map(file).collect())
}
