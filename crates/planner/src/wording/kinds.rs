//! Sorts the hazards: which kind each is, what a risk depends on, and how several with one code are listed.

use super::Hazard;
use lockstep_core::usage::HazardKind;

/// What must be true of a database or its application for a risk to be real.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Condition<'a> {
    /// A publication contains this table.
    Published(&'a str),
    /// The application prepares a `SELECT *` of this table.
    PreparedSelectAll(&'a str),
    /// The application reads this table with `SELECT *`.
    SelectAll(&'a str),
    /// The application inserts into this table without a list of columns.
    InsertByPosition(&'a str),
    /// Either of the last two.
    ColumnsByPosition(&'a str),
    /// The application prepares statements.
    Prepares,
    /// The application takes its lists of columns from the database.
    ReadsColumns,
}

/// A hazard as an item of a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Summary {
    /// The same for all hazards with its code. The objects follow it.
    pub heading: &'static str,
    /// All that sets it apart from them.
    pub object: String,
}

impl Hazard {
    /// Whether it needs a decision.
    #[must_use]
    pub fn kind(&self) -> HazardKind {
        match self {
            Self::AbsentMeanwhile { .. }
            | Self::ActsWhileHidden { .. }
            | Self::AsWritten { .. }
            | Self::BatchesMissWrites
            | Self::CallMayWrite { .. }
            | Self::CheckedAtOtherTime { .. }
            | Self::ConflictClausesDiffer { .. }
            | Self::ConversionFailsWrites
            | Self::CopyFailsIgnore { .. }
            | Self::CopyIsIrreversible { .. }
            | Self::DefaultChanges { .. }
            | Self::DefaultComesLate { .. }
            | Self::DefaultStays { .. }
            | Self::DefinitionShared { .. }
            | Self::DuplicatesFail { .. }
            | Self::EventRuns { .. }
            | Self::ExplicitNullLost { .. }
            | Self::FillLeavesNull { .. }
            | Self::FilledValueGoesStale { .. }
            | Self::FollowsSource { .. }
            | Self::FollowsUpdate { .. }
            | Self::FullTextIndexLosesContent { .. }
            | Self::IdentityStartsOver { .. }
            | Self::ImplicitDefaultLost { .. }
            | Self::ImplicitValue { .. }
            | Self::InsertMissesWrites
            | Self::InsertsGetDefault { .. }
            | Self::Irreversible { .. }
            | Self::IrreversibleAccepted { .. }
            | Self::Job { .. }
            | Self::JsonbNormalizes { .. }
            | Self::KeyActionStarts { .. }
            | Self::KeyActionsStop { .. }
            | Self::KeyComesLate { .. }
            | Self::KeyGap { .. }
            | Self::KeyNotDeferred { .. }
            | Self::KeysMerge { .. }
            | Self::MisfitBecomesNull { .. }
            | Self::NoLongerComputed { .. }
            | Self::NullBecomesDefault { .. }
            | Self::NullUntilRefilled { .. }
            | Self::ObjectLost { .. }
            | Self::OldNameIgnored { .. }
            | Self::OldRowsKeepDefault { .. }
            | Self::OmittingFails { .. }
            | Self::OnConflictFails { .. }
            | Self::OverlapsFail
            | Self::PublishedWithoutKey
            | Self::ReplaceActsAsUpdate { .. }
            | Self::RequiredLater { .. }
            | Self::RollbackDropsAttribute { .. }
            | Self::RollbackDropsPartitions
            | Self::RollbackKeepsSequence { .. }
            | Self::RoundedUntilFinish { .. }
            | Self::RowsDeletedEarly { .. }
            | Self::RowsDeletedLate { .. }
            | Self::RowsLost { .. }
            | Self::SequenceRestarts { .. }
            | Self::SubscribersMissRows
            | Self::TimestampMoves { .. }
            | Self::TriggerFiresForAll { .. }
            | Self::TriggersOff { .. }
            | Self::UniqueGap { .. }
            | Self::UniqueUntilDropped
            | Self::UpdateMissesWrites
            | Self::UpdateOfColumnInUse { .. }
            | Self::UpdatesNotFollowed { .. }
            | Self::UpsertDuplicates { .. }
            | Self::ValuesLost { .. }
            | Self::ViolationsFail { .. }
            | Self::WritesAfterCopyLost { .. } => HazardKind::Effect,

            Self::AgentIsDefiner { .. }
            | Self::AnnouncedTooEarly
            | Self::ArrayNeedsCast { .. }
            | Self::BackfillFiresTrigger { .. }
            | Self::BothTypes { .. }
            | Self::CastApplies
            | Self::CopyByLog { .. }
            | Self::CopyFailsOldTransactions { .. }
            | Self::CopyHasOtherType { .. }
            | Self::CopyMissesTruncate { .. }
            | Self::CopyTakesRoom { .. }
            | Self::CopyWithParent { .. }
            | Self::DeclaredTypeStays { .. }
            | Self::DefaultRightsOfAgent
            | Self::FillMeetsCheck { .. }
            | Self::FunctionLosesTable { .. }
            | Self::FunctionMayUseColumn { .. }
            | Self::FunctionNeedsColumns { .. }
            | Self::FunctionUsesOldName { .. }
            | Self::GoesWithOldTable { .. }
            | Self::GrantedToAll { .. }
            | Self::HiddenColumnBreaksInsert { .. }
            | Self::HiddenKeepsPosition { .. }
            | Self::IfNotExistsIgnored { .. }
            | Self::InsertOfBothNames { .. }
            | Self::InsertSelectNeedsName { .. }
            | Self::LabelChangesLater { .. }
            | Self::LabelsGoLater { .. }
            | Self::LabelsMoveLater { .. }
            | Self::LocksAllRows { .. }
            | Self::LongTransaction
            | Self::MayAllowNull { .. }
            | Self::MoreColumns { .. }
            | Self::NeitherName { .. }
            | Self::NewNameIsView
            | Self::NullStopsChange { .. }
            | Self::OldNameIsView
            | Self::Opaque
            | Self::OtherColumns { .. }
            | Self::OtherRowsVisible
            | Self::PreparedResultType { .. }
            | Self::PreparedSelectAll { .. }
            | Self::ProtectedLate { .. }
            | Self::ReadersWait { .. }
            | Self::RevokeWaits
            | Self::RollbackCopies { .. }
            | Self::RollbackCopiesCharset { .. }
            | Self::RollbackCopiesChecked { .. }
            | Self::RollbackCopiesKeyless { .. }
            | Self::RollbackCopiesNarrower { .. }
            | Self::RollbackDropsTypeName { .. }
            | Self::RollbackNeedsDefiner { .. }
            | Self::RollbackNeedsEmptyTable { .. }
            | Self::RollbackNeedsValues { .. }
            | Self::RollbackRewrites { .. }
            | Self::RollbackRewritesNarrower { .. }
            | Self::RollbackUnchecked { .. }
            | Self::RowNeedsAttribute { .. }
            | Self::RowShowsBothColumns { .. }
            | Self::StaleReturning { .. }
            | Self::SubscribersNeedColumns { .. }
            | Self::TriggerChangesLater { .. }
            | Self::TwinNotDeferred { .. }
            | Self::TwoForms { .. }
            | Self::TwoFormsBreakInsert { .. }
            | Self::TwoFormsMoveColumn { .. }
            | Self::TypeChangesAtSwap { .. }
            | Self::UnexpectedNull { .. }
            | Self::UniqueTwinDeadlocks { .. }
            | Self::UnknownUsers { .. }
            | Self::UpsertsRace { .. }
            | Self::VersionReplaced { .. }
            | Self::ViolationsBlockRollback { .. }
            | Self::WidensLater { .. }
            | Self::WiderAfterDrop { .. }
            | Self::WiderAfterSwap { .. }
            | Self::WriteFiresTrigger { .. }
            | Self::ZoneChangesLater { .. } => HazardKind::Risk,

            Self::BreaksClients { .. }
            | Self::BreaksOmittingClients { .. }
            | Self::CommentLost { .. }
            | Self::CopyReusesNumbers { .. }
            | Self::ExtensionFiles
            | Self::ForeignKeyUnchecked { .. }
            | Self::ForeignServer
            | Self::HoldsRowLocks
            | Self::IgnoreLeftOut { .. }
            | Self::IndexIncomplete { .. }
            | Self::KeepsNewName { .. }
            | Self::LabelStays { .. }
            | Self::LengthStays { .. }
            | Self::ManyRows { .. }
            | Self::NewKeyBlocksDeletes { .. }
            | Self::ParentComesLater { .. }
            | Self::PragmaIgnored { .. }
            | Self::QueriesScan
            | Self::Rebuilt { .. }
            | Self::ReferencesIgnored { .. }
            | Self::RollbackKeepsComment
            | Self::RollbackKeepsOption { .. }
            | Self::RollbackRecreatesView { .. }
            | Self::RowVersions { .. }
            | Self::SequenceKeepsType { .. }
            | Self::SmallTable { .. }
            | Self::TakenTogether { .. }
            | Self::WiderKeyRaces { .. } => HazardKind::Note,
        }
    }

    /// What a risk depends on. `None` if nobody can look that up, or if the planner has found its cause in the schema.
    #[must_use]
    pub fn condition(&self) -> Option<Condition<'_>> {
        Some(match self {
            Self::SubscribersNeedColumns { table, .. } => Condition::Published(table),
            Self::PreparedSelectAll { table } => Condition::PreparedSelectAll(table),
            Self::TwoForms { table, .. } => Condition::SelectAll(table),
            Self::HiddenKeepsPosition { table, .. } | Self::HiddenColumnBreaksInsert { table, .. } => {
                Condition::InsertByPosition(table)
            }
            Self::MoreColumns { table }
            | Self::OtherColumns { table }
            | Self::TwoFormsBreakInsert { table, .. }
            | Self::TwoFormsMoveColumn { table, .. } => Condition::ColumnsByPosition(table),
            Self::PreparedResultType { .. } => Condition::Prepares,
            Self::InsertOfBothNames { .. } => Condition::ReadsColumns,
            _ => return None,
        })
    }

    /// For the hazards that a release often has many of. Any other is shown with its whole sentence.
    #[must_use]
    pub fn summary(&self) -> Option<Summary> {
        let of = |heading, object: &str| Some(Summary { heading, object: object.to_owned() });
        match self {
            Self::ActsWhileHidden { name } => of("until the drop, writes are still subject to", name),
            Self::AsWritten { file, .. } => of("", file),
            Self::DefaultChanges { column, from, to } => {
                of("one release's new rows get the other's default of", &format!("{column} ({from} to {to})"))
            }
            Self::DefaultStays { column, default } => {
                of("the new release's rows get the old default instead of NULL:", &format!("{column} ({default})"))
            }
            Self::DefinitionShared { what } => of("both releases must work before and after the change to", what),
            Self::DuplicatesFail { key } => {
                of("the running release's writes fail if they create a duplicate in", key)
            }
            Self::ImplicitValue { value, column, .. } => of(
                "existing rows and the old release's new rows get an implicit value in",
                &format!("{column} ({value})"),
            ),
            Self::Irreversible { step } | Self::IrreversibleAccepted { step } => {
                of("no rollback is possible after the step:", step)
            }
            Self::Job { name } => of(
                "a rollback does not revert a job. The old release may fail on rows that it converts, and the new release on rows that it misses. Jobs:",
                name,
            ),
            Self::KeyActionStarts { name, table, action, .. } => of(
                "the running release cannot write orphans, and gets the ON DELETE action of",
                &format!("{name} of {table} ({action})"),
            ),
            Self::KeyActionsStop { name } => of("ON DELETE and ON UPDATE actions stop for", name),
            Self::KeyComesLate { name } => {
                of("until the finish, this key is not enforced, and orphans block the finish:", name)
            }
            Self::KeyGap { name } => of("until this key is added again, both releases can leave orphans:", name),
            Self::NullUntilRefilled { column } => {
                of("the old release inserts NULL here, and the finish fills every NULL:", column)
            }
            Self::ObjectLost { object } => of("a rollback cannot restore", object),
            Self::OldRowsKeepDefault { column } => {
                of("the old release's later inserts and updates do not fill", column)
            }
            Self::OnConflictFails { name } => of("ON CONFLICT fails if it relies on", name),
            Self::RequiredLater { column } => {
                of("the old release can leave NULL here, which blocks the finish:", column)
            }
            Self::RowsDeletedEarly { table, cascades, .. } => {
                of("the running release loses the rows that are deleted from", &format!("{table}{cascades}"))
            }
            Self::RowsDeletedLate { table, cascades, .. } => {
                of("once the old release has left, rows are deleted from", &format!("{table}{cascades}"))
            }
            Self::RoundedUntilFinish { column, .. } => {
                of("until the finish, new values are rounded to the old type of", column)
            }
            Self::RowsLost { table } => of("the upgrade drops all rows of", table),
            Self::TriggerFiresForAll { table } => of("the running release's writes fire a new trigger on", table),
            Self::UpdateOfColumnInUse { column } => of(
                "the old release sees the new values at once, and rows that it writes later are not updated:",
                column,
            ),
            Self::UpdatesNotFollowed { column } => of("the old release's later writes do not reach", column),
            Self::ValuesLost { column } => of("the upgrade drops the values of", column),
            Self::ViolationsFail { name } => of("the running release's writes fail if they violate", name),
            Self::WritesAfterCopyLost { what, .. } => of(
                "if this data is written after a migration has read it, the finish stops until you confirm those rows:",
                what,
            ),

            Self::BothTypes { column, from, to } => {
                of("the new release must work with both types of", &format!("{column} ({from}, {to})"))
            }
            Self::WidensLater { column, from, to } => of(
                "the type changes only in the finish, so the new release must work with both types:",
                &format!("{column} ({from}, {to})"),
            ),
            Self::HiddenKeepsPosition { table, .. } | Self::HiddenColumnBreaksInsert { table, .. } => {
                of("an INSERT without a list of columns is affected by a hidden column in", table)
            }
            Self::MoreColumns { table } => {
                of("`SELECT *` returns more columns, and an INSERT without a list of columns fails:", table)
            }
            Self::NullStopsChange { column, .. } => of("the upgrade waits while a row has NULL in", column),
            Self::PreparedResultType { column } => of("a prepared statement fails if it reads", column),
            Self::PreparedSelectAll { table } => {
                of("a prepared `SELECT *` fails once the columns change (docs/ship/prepared.md):", table)
            }
            Self::RollbackNeedsValues { column, .. } => {
                of("the new release writes no value here, but the old release and a rollback need one:", column)
            }
            Self::RollbackCopiesNarrower { table, .. } | Self::RollbackRewritesNarrower { table, .. } => {
                of("a rollback needs values that fit the old type, and blocks writes while it rewrites", table)
            }
            Self::RollbackUnchecked { name } => of("a rollback does not check for orphans when it restores", name),
            Self::TwoFormsBreakInsert { column, .. } | Self::TwoFormsMoveColumn { column, .. } => of(
                "until the finish, an extra column affects `SELECT *` and INSERTs without a column list:",
                column,
            ),
            Self::TwoForms { column, .. } => of("`SELECT *` returns both the old and the new column of", column),
            Self::UnexpectedNull { column } => {
                of("the old release may read NULL here, and a NULL blocks a rollback:", column)
            }
            Self::ViolationsBlockRollback { name } => of("a rollback waits while a row violates", name),
            Self::WiderAfterDrop { column, .. } | Self::WiderAfterSwap { column, .. } => of(
                "wider values fit only after the finish and the retention time, and then block a rollback:",
                column,
            ),
            _ => None,
        }
    }
}
