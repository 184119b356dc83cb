//! An index on the partitions that a node has and the plan does not know, such as those of a cron job.

use crate::fold::postgres::name::Name;
use crate::fold::postgres::syntax::literal;
use lockstep_sql::generator;

/// The partitions that have no part of an index.
pub(super) struct OwnPartitions<'a> {
    pub(super) whole: &'a Name,
    pub(super) index: &'a Name,
    pub(super) is_unique: bool,
    /// What follows the table in `CREATE INDEX`.
    pub(super) body: &'a str,
}

impl OwnPartitions<'_> {
    /// Builds and attaches their parts.
    pub(super) fn build(&self) -> String {
        let unique = if self.is_unique { "UNIQUE " } else { "" };
        generator::query(
            &self.source(),
            &[
                format!(
                    "pg_catalog.format('CREATE {unique}INDEX CONCURRENTLY %I ON %s.%I %s', own, place, relname, {})",
                    literal(self.body)
                ),
                format!(
                    "pg_catalog.format('ALTER INDEX %s ATTACH PARTITION %s.%I', {}, place, own)",
                    literal(&self.index.sql())
                ),
            ],
        )
    }

    /// Drops what an interrupted build has left.
    pub(super) fn drop_unattached(&self) -> String {
        generator::query(
            &self.source(),
            &["pg_catalog.format('DROP INDEX CONCURRENTLY IF EXISTS %s.%I', place, own)".to_owned()],
        )
    }

    /// The hash comes first in the part's name, which the server may cut.
    fn source(&self) -> String {
        let (whole, index) = (literal(&self.whole.sql()), literal(&self.index.sql()));
        let salt = literal(&format!("{} {}", self.index.name, self.body));
        format!(
            "SELECT relnamespace::pg_catalog.regnamespace AS place, relname, \
             pg_catalog.concat('idx_', pg_catalog.left(pg_catalog.md5(pg_catalog.concat(relname, {salt})), 8), '_', relname)::name AS own \
             FROM pg_catalog.pg_class WHERE oid IN (SELECT inhrelid FROM pg_catalog.pg_inherits WHERE inhparent = pg_catalog.to_regclass({whole}) \
             EXCEPT SELECT indrelid FROM pg_catalog.pg_inherits JOIN pg_catalog.pg_index ON indexrelid = inhrelid \
             WHERE inhparent = pg_catalog.to_regclass({index}))"
        )
    }
}
