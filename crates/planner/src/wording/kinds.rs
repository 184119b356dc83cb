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

/// From when a hazard of an upgrade is felt. That decides whether `release prepare` asks, or only lists it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Onset {
    /// From the first step of its statement. In the finish, the migration itself orders it, or it is loud and harmless.
    #[default]
    FirstStep,
    /// From the new release's first request, because a step has not run by then.
    Deployment,
    /// From any step of its statement. It changes values without an error, and the finish asks nothing.
    AnyStep,
    /// From the step of its statement that has no revert.
    IrreversibleStep,
}

/// A hazard as an item of a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Summary {
    /// The same for all hazards with its code. The objects follow it.
    pub heading: &'static str,
    /// All that sets it apart from them. Empty: the table of its statement.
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
            | Self::CheckComesLate { .. }
            | Self::CheckedAtOtherTime { .. }
            | Self::ConflictClausesDiffer { .. }
            | Self::ConversionFailsWrites
            | Self::CopyFailsIgnore { .. }
            | Self::CopyFiresTrigger { .. }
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

            Self::AccessStays { .. }
            | Self::AgentIsDefiner { .. }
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
            | Self::WidensEarly { .. }
            | Self::WidensLater { .. }
            | Self::WiderAfterDrop { .. }
            | Self::WiderAfterSwap { .. }
            | Self::WriteFiresTrigger { .. }
            | Self::ZoneChangesLater { .. } => HazardKind::Risk,

            Self::BreaksClients { .. }
            | Self::BreaksOmittingClients { .. }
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

    /// From when it is felt.
    #[must_use]
    pub fn onset(&self) -> Onset {
        match self {
            // The new release has the old definition until the finish.
            Self::AccessStays { .. }
            | Self::ActsWhileHidden { .. }
            | Self::BothTypes { .. }
            | Self::CheckComesLate { .. }
            | Self::CopyHasOtherType { .. }
            | Self::DeclaredTypeStays { .. }
            | Self::DefaultChanges { .. }
            | Self::DefaultComesLate { .. }
            | Self::DefaultStays { .. }
            | Self::DefinitionShared { .. }
            | Self::HiddenColumnBreaksInsert { .. }
            | Self::HiddenKeepsPosition { .. }
            | Self::KeyComesLate { .. }
            | Self::LabelChangesLater { .. }
            | Self::LabelsMoveLater { .. }
            | Self::NeitherName { .. }
            | Self::ProtectedLate { .. }
            | Self::RequiredLater { .. }
            | Self::RoundedUntilFinish { .. }
            | Self::RowsDeletedLate { .. }
            | Self::TriggerChangesLater { .. }
            | Self::TypeChangesAtSwap { .. }
            | Self::UniqueUntilDropped
            | Self::WidensLater { .. }
            | Self::WiderAfterDrop { .. }
            | Self::WiderAfterSwap { .. }
            | Self::ZoneChangesLater { .. } => Onset::Deployment,

            Self::AbsentMeanwhile { .. }
            | Self::BackfillFiresTrigger { .. }
            | Self::CallMayWrite { .. }
            | Self::CopyFiresTrigger { .. }
            | Self::CopyMissesTruncate { .. }
            | Self::ExplicitNullLost { .. }
            | Self::InsertOfBothNames { .. }
            | Self::JsonbNormalizes { .. }
            | Self::KeyGap { .. }
            | Self::KeysMerge { .. }
            | Self::NoLongerComputed { .. }
            | Self::NullBecomesDefault { .. }
            | Self::OldNameIgnored { .. }
            | Self::ReplaceActsAsUpdate { .. }
            | Self::TimestampMoves { .. }
            | Self::TriggersOff { .. }
            | Self::TwoFormsMoveColumn { .. }
            | Self::UniqueGap { .. } => Onset::AnyStep,

            Self::RowsLost { .. } | Self::ValuesLost { .. } => Onset::IrreversibleStep,
            _ => Onset::FirstStep,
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
            Self::ActsWhileHidden { name, table } => of(
                "until Lockstep finally drops the table or column, its constraints can still reject writes or cascade deletes:",
                &format!("{name} of {table}"),
            ),
            Self::AccessStays { what } => of(
                "this access ends only with `release finish`, because the running release may need it. If it does not, `-- lockstep: compatible` above the statement ends it now:",
                what,
            ),
            Self::AsWritten { file, .. } => of("", file),
            Self::CopyFailsIgnore { key, table } => of(
                "during the rebuild, UPDATE IGNORE and DELETE IGNORE fail instead of skipping a row that violates:",
                &format!("{key} of {table}"),
            ),
            Self::DefaultChanges { column, from, to } => {
                of("the default changes for both releases at once:", &format!("{column} from {from} to {to}"))
            }
            Self::DefaultStays { column, default } => of(
                "until `release finish`, the new release's inserts get the old default, not NULL:",
                &format!("{column} = {default}"),
            ),
            Self::DefinitionShared { what } => of(
                "the migration changes or drops these, but not at the exact moment of the deployment. So the old release may see the change, or the new release may run without it:",
                what,
            ),
            Self::DuplicatesFail { key } => {
                of("writes that violate the new unique key fail, in either release:", key)
            }
            Self::ImplicitValue { value, column, .. } => of(
                "existing rows, and rows that the old release inserts, get the type's implicit default:",
                &format!("{column} = {value}"),
            ),
            Self::Irreversible { step, because } => {
                of("you cannot roll back after this step:", &format!("{step}{because}"))
            }
            Self::IrreversibleAccepted { step } => of("you cannot roll back after this step:", step),
            Self::Job { name } => of(
                "a rollback does not undo a job. Converted rows may break the old release, and rows that the job misses may break the new one:",
                name,
            ),
            Self::KeyActionStarts { name, table, action, .. } => of(
                "the new foreign key applies to writes and deletes, in either release:",
                &format!("{name} of {table}, ON DELETE {action}"),
            ),
            Self::KeyActionsStop { name } => {
                of("without the foreign key, its ON DELETE and ON UPDATE actions no longer run:", name)
            }
            Self::CheckComesLate { name } => of(
                "the check is only enforced by `release finish`, which waits if it finds rows that violate it:",
                name,
            ),
            Self::KeyComesLate { name } => of(
                "the foreign key is only enforced by `release finish`, which waits if it finds orphan rows:",
                name,
            ),
            Self::KeyGap { name } => {
                of("the foreign key is absent for a while, so writes can leave orphan rows:", name)
            }
            Self::NullUntilRefilled { column } => {
                of("the old release inserts NULL into the column; `release finish` fills in every NULL:", column)
            }
            Self::ObjectLost { object } => of("a rollback cannot restore this object:", object),
            Self::OldRowsKeepDefault { column } => {
                of("the UPDATE may not reach rows that the old release writes afterwards:", column)
            }
            Self::OnConflictFails { name } => {
                of("an INSERT ... ON CONFLICT fails if it needs the dropped unique key:", name)
            }
            Self::RequiredLater { column } => of(
                "the column becomes NOT NULL only after the old release has stopped. If that release inserts NULL, the upgrade waits until you give those rows a value:",
                column,
            ),
            Self::RowsDeletedEarly { table, cascades, .. } => of(
                "rows are deleted before the deployment, although the old release may need them:",
                &format!("{table}{cascades}"),
            ),
            Self::RowsDeletedLate { table, cascades, .. } => of(
                "the deletion is postponed until the old release has stopped. Until then, the new release still sees the rows:",
                &format!("{table}{cascades}"),
            ),
            Self::RoundedUntilFinish { column, .. } => {
                of("until `release finish`, new values are rounded to the column's old type:", column)
            }
            Self::ExplicitNullLost { new, .. } => of(
                "until the old column is dropped, inserting NULL stores the default instead. To store NULL, use an UPDATE:",
                new,
            ),
            Self::DefaultComesLate { name } => of(
                "until the old release has stopped, an UPDATE that sets the column to DEFAULT writes NULL. Specify the value instead:",
                name,
            ),
            Self::FollowsUpdate { column, sources } => of(
                "when the old release writes a source column, a trigger repeats this UPDATE for that row. The trigger does not fire for an INSERT that leaves the source columns at their defaults:",
                &format!("{column}, computed from {sources}"),
            ),
            Self::OldNameIgnored { column } => of(
                "near the end of the rename, an INSERT that uses the old name starts to lose that value. No release may use this name by then:",
                column,
            ),
            Self::AbsentMeanwhile { object, line } => of(
                "the migration drops these, and creates them again later. In between, they have no effect, and a query that names one fails:",
                &format!("{object}, until line {line}"),
            ),
            Self::ConflictClausesDiffer { column } => of(
                "during the upgrade, do not rely on OR IGNORE or OR REPLACE to handle a value that violates NOT NULL or a CHECK in:",
                column,
            ),
            Self::UniqueGap { new, .. } => of(
                "the unique index is dropped and then built again, so duplicates can be written in between. To avoid that, create the new index first, under another name:",
                new,
            ),
            Self::UniqueUntilDropped => of(
                "the unique key stays until `release finish`, so the new release's INSERT of a duplicate fails, and its upsert overwrites the existing row. If the running release does not need the key for its upserts, `-- lockstep: compatible` above the statement drops it before the deployment. Tables:",
                "",
            ),
            Self::UpsertDuplicates { name } => of(
                "an upsert (ON DUPLICATE KEY UPDATE, REPLACE) inserts a second row if it relies on the dropped unique key:",
                name,
            ),
            Self::RowsLost { table } => of("the table is dropped with all its rows:", table),
            Self::TriggerFiresForAll { table } => of("the old release's writes also fire the new trigger:", table),
            Self::UpdateOfColumnInUse { column } => {
                of("the old release sees the updated values at once, and must work with them:", column)
            }
            Self::UpdatesNotFollowed { column } => {
                of("the UPDATE may miss what the old release writes later:", column)
            }
            Self::ValuesLost { column } => of("the column is dropped with all its values:", column),
            Self::ViolationsFail { name } => {
                of("once the new constraint exists, writes that violate it fail, in either release:", name)
            }
            Self::WritesAfterCopyLost { what, .. } => of(
                "the migration copies this data elsewhere, then drops the original. If the copy has missed a later write, Lockstep stops before the drop and tells you what to do:",
                what,
            ),

            Self::BothTypes { column, from, to } => of(
                "the new release must work with the old and the new type:",
                &format!("{column} from {from} to {to}"),
            ),
            Self::TypeChangesAtSwap { column, from, to } => of(
                "the type changes only after the old release has stopped. If the new release cannot work with both types, give the column a new name with `-- lockstep: as`:",
                &format!("{column} from {from} to {to}"),
            ),
            Self::WidensEarly { column, from, to, rollback } => of(
                "the running release must work with the wider type, which comes before the deployment:",
                &format!("{column} from {from} to {to}{rollback}"),
            ),
            Self::WidensLater { column, from, to } => of(
                "the old type stays until the finish. The new release's queries must work with both types:",
                &format!("{column} from {from} to {to}"),
            ),
            Self::HiddenKeepsPosition { table, .. } | Self::HiddenColumnBreaksInsert { table, .. } => of(
                "the column stays in its table until Lockstep finally drops it. Until then, an INSERT without a column list must still supply a value for it. Tables:",
                table,
            ),
            Self::DeclaredTypeStays { column, from, to } => of(
                "the column keeps its old declared type until `release finish`. That matters if your driver converts values by their declared type, or if you store numbers in a text column:",
                &format!("{column} from {from} to {to}"),
            ),
            Self::GoesWithOldTable { kind, name } => of(
                "the migration does not recreate these on the rebuilt table. If you still need them, create them again afterwards:",
                &format!("{kind} {name}"),
            ),
            Self::InsertOfBothNames { old, new } => of(
                "if an INSERT gives the old and the new column different values, one is lost. With an ORM that discovers columns, such as Rails, make each release ignore the other release's column:",
                &format!("{old} and {new}"),
            ),
            Self::InsertSelectNeedsName { column } => of(
                "INSERT ... SELECT must use the column's old name until the old release has stopped, and its new name afterwards:",
                column,
            ),
            Self::MoreColumns { table } => {
                of("`SELECT *` returns more columns, and an INSERT without a column list fails:", table)
            }
            Self::NullStopsChange { column, .. } => {
                of("the upgrade waits until no row has NULL in the column:", column)
            }
            Self::PreparedResultType { column } => {
                of("prepared statements that read the column fail until they are prepared again:", column)
            }
            Self::PreparedSelectAll { table } => {
                of("a prepared `SELECT *` fails once the columns change (docs/ship/prepared.md):", table)
            }
            Self::RollbackNeedsValues { column, .. } => of(
                "the new release inserts rows without this column. Before a rollback can restore its NOT NULL, you must give those rows a value:",
                column,
            ),
            Self::RollbackCopiesNarrower { table, .. } | Self::RollbackRewritesNarrower { table, .. } => {
                of("a rollback rewrites the table and blocks writes; all values must fit the old type:", table)
            }
            Self::RollbackRewrites { table } => {
                of("a rollback rewrites the table, and blocks reads and writes:", table)
            }
            Self::StaleReturning { name } => of(
                "while the column has both names, a statement that sets one name and returns the other with RETURNING gets the previous value:",
                name,
            ),
            Self::RollbackUnchecked { name } => {
                of("a rollback restores the foreign key without checking for orphan rows:", name)
            }
            Self::TwoFormsBreakInsert { column, .. } | Self::TwoFormsMoveColumn { column, .. } => of(
                "the column exists twice for a while, which can break `SELECT *` and an INSERT without a column list:",
                column,
            ),
            Self::TwoForms { column, .. } => {
                of("until `release finish`, `SELECT *` returns both the old and the new column:", column)
            }
            Self::UnexpectedNull { column } => of(
                "the old release may not expect NULL in the column, and rows with NULL block a rollback:",
                column,
            ),
            Self::ViolationsBlockRollback { name } => {
                of("you cannot roll back while a row violates the dropped constraint:", name)
            }
            Self::WiderAfterDrop { column, .. } | Self::WiderAfterSwap { column, .. } => {
                of("larger values fit only after `release finish`. They then block a rollback:", column)
            }
            _ => None,
        }
    }
}
