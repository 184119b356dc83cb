//! Which differences between a node and the twins of its releases a plan has named.

use super::{Explained, Plan};
use crate::bookkeeping;
use crate::draft::EVERYTHING;
use crate::draft::Redefinition;
use crate::script::{Directive, Moment};
use crate::wording::{Hazard, Notice};
use lockstep_core::comparison::{Difference, Effect, Release};

/// Where a difference may show.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reach {
    Nowhere,
    /// On the tables of the statement.
    Own,
    /// On any object: through foreign keys, triggers or code.
    Anywhere,
}

impl Redefinition {
    fn explains(&self, difference: &Difference) -> bool {
        match self {
            Self::Part { tables, name } => {
                tables.contains(&difference.object) && difference.redefined.contains(name)
            }
            Self::Code(name) => difference.redefined.contains(name),
        }
    }
}

impl Plan {
    /// True when a hazard or a directive of the plan prepares its reader for this difference, or it concerns no request.
    #[must_use]
    pub fn announces(&self, difference: &Difference) -> bool {
        self.names(difference)
            || self.statements.iter().any(|statement| statement.hazards.contains(&Hazard::Opaque))
    }

    /// The same, without the excuse of an opaque statement, of which nobody knows the effect.
    #[must_use]
    pub fn names(&self, difference: &Difference) -> bool {
        let is_of_rows = !matches!(difference.effect, Effect::Definition | Effect::ApplicationFails);
        let is_migrated = difference.effect == Effect::WriteLost && difference.after_step.is_some();
        let is_named =
            |one: &Difference| self.statements.iter().any(|statement| statement.announces(one, is_migrated));
        let records_there = |statement: &Explained| {
            statement.tables.contains(&difference.object)
                && statement.directives.iter().any(|directive| directive.history().is_some())
        };
        let is_of_tool = bookkeeping::is_of_tool(&difference.object) || self.statements.iter().any(records_there);
        (is_of_rows && is_of_tool)
            || is_named(difference)
            || (difference.effect == Effect::WriteLost && causes(difference).any(|cause| is_named(&cause)))
    }
}

/// A write that is lost in the end may have been stored otherwise at once. The files also change the old release's rows, as the new
/// release reads them.
fn causes(lost: &Difference) -> impl Iterator<Item = Difference> {
    let releases = if lost.release == Release::Old { &[Release::Old, Release::New][..] } else { &[Release::New] };
    releases.iter().flat_map(move |&release| {
        [Effect::WritesDiffer, Effect::ReadsDiffer].map(|effect| Difference {
            release,
            effect,
            after_step: None,
            ..lost.clone()
        })
    })
}

fn is_late_write(difference: &Difference) -> bool {
    difference.release == Release::Old && difference.effect == Effect::WriteLost
}

/// True when the new release had the right answer at the meeting point, and a later step has taken that away.
fn is_regression(difference: &Difference) -> bool {
    difference.release == Release::New && difference.after_step.is_some()
}

impl Explained {
    /// `is_migrated`: the difference is left although all late rows were migrated.
    fn announces(&self, difference: &Difference, is_migrated: bool) -> bool {
        let is_own = self.tables.iter().any(|table| table.eq_ignore_ascii_case(&difference.object));
        let must_follow = is_migrated && self.notices.contains(&Notice::LateRowsFollow);
        let hazards = self
            .hazards
            .iter()
            .filter(|hazard| !(must_follow && matches!(hazard, Hazard::UpdateOfColumnInUse { .. })));
        let directives =
            self.directives.iter().filter(|directive| !(must_follow && matches!(directive, Directive::Run(_))));
        let of_hazards = hazards.map(|hazard| of_hazard(hazard, difference));
        let of_directives = directives.map(|directive| of_directive(directive, difference));
        // The rule of a view names no table.
        let may_be_own = is_own || self.tables.iter().any(|table| table == EVERYTHING);
        let mut reaches =
            of_hazards.map(|reach| (reach, is_own)).chain(of_directives.map(|reach| (reach, may_be_own)));
        // The finish waits for an operator's answer, where a rehearsal with both releases keeps such rows as they are.
        let asks =
            self.notices.iter().any(|notice| matches!(notice, Notice::LateRowsAsk | Notice::LateRowsFollow));
        let has_interim_check = self.notices.iter().any(|notice| matches!(notice, Notice::AcceptsEither { .. }));
        (asks && !must_follow && is_late_write(difference))
            || (has_interim_check && is_own && difference.effect == Effect::Definition)
            || reaches.any(|(reach, is_own)| reach == Reach::Anywhere || (reach == Reach::Own && is_own))
            || self.redefines.iter().any(|redefinition| redefinition.explains(difference))
    }
}

fn reach(is_named: bool, reach: Reach) -> Reach {
    if is_named { reach } else { Reach::Nowhere }
}

/// These give a statement another meaning than its SQL has, on purpose.
fn of_directive(directive: &Directive, difference: &Difference) -> Reach {
    let is_of_values = matches!(difference.effect, Effect::ReadsDiffer | Effect::WritesDiffer);
    match directive {
        // A statement that the application really sends proves the author wrong. The directive does not speak of keys or lost writes.
        Directive::Compatible => {
            let is_excused =
                !matches!(difference.effect, Effect::ApplicationFails | Effect::Accepts | Effect::WriteLost);
            reach(is_excused && !is_regression(difference), Reach::Own)
        }
        Directive::Backfill { .. } => reach(is_of_values, Reach::Own),
        // Writes that stay until the end go through a rollback too.
        Directive::Revert { .. } => reach(
            (is_of_values && difference.is_of_rollback) || difference.effect == Effect::WriteLost,
            Reach::Own,
        ),
        Directive::Run(Moment::Before) => reach(is_late_write(difference), Reach::Anywhere),
        Directive::Run(Moment::After) => {
            reach(is_of_values || matches!(difference.effect, Effect::WriteLost | Effect::Definition), Reach::Own)
        }
        Directive::Run(Moment::BeforeAndAfter) => reach(difference.effect == Effect::WriteLost, Reach::Own),
        Directive::As { .. } => reach(is_of_values || difference.effect == Effect::Fails, Reach::Own),
        _ => Reach::Nowhere,
    }
}

fn of_hazard(hazard: &Hazard, difference: &Difference) -> Reach {
    use Effect::{Accepts, ApplicationFails, Definition, Fails, ReadsDiffer, WriteLost, WritesDiffer};
    use Hazard as H;
    use Reach::{Anywhere, Own};

    let of = |release: Release, effects: &[Effect]| {
        difference.release == release && effects.contains(&difference.effect)
    };
    let old = |effects| of(Release::Old, effects);
    // These hazards describe the meeting point.
    let new = |effects| of(Release::New, effects) && !is_regression(difference);
    let either = |effects: &[Effect]| effects.contains(&difference.effect);
    match hazard {
        H::CallMayWrite { .. } => Anywhere,
        // Whatever the new release needs must be back by the time that it starts.
        H::AbsentMeanwhile { .. } => reach(!new(&[Fails, Definition]), Anywhere),
        // The file is the specification of these, although a twin may get other values from a join.
        H::AsWritten { .. } => reach(of(Release::New, &[ReadsDiffer, WriteLost]), Own),
        H::UniqueGap { .. } => reach(either(&[Accepts]) || of(Release::Both, &[Definition]), Own),
        H::KeyGap { .. } => reach(either(&[Accepts, WritesDiffer]) || of(Release::Both, &[Definition]), Own),
        H::CheckComesLate { .. } | H::KeyComesLate { .. } => reach(new(&[WritesDiffer]), Own),
        H::BackfillFiresTrigger { .. } | H::CopyFiresTrigger { .. } | H::WriteFiresTrigger { .. } => {
            reach(either(&[ReadsDiffer]), Anywhere)
        }

        // A new rule rejects writes of the old release.
        H::DuplicatesFail { .. }
        | H::ViolationsFail { .. }
        | H::OverlapsFail
        | H::OmittingFails { .. }
        | H::CheckedAtOtherTime { .. }
        | H::OnConflictFails { .. }
        | H::UpsertDuplicates { .. }
        | H::KeysMerge { .. }
        | H::ImplicitDefaultLost { .. }
        | H::ConversionFailsWrites => reach(old(&[Fails, WritesDiffer]), Own),
        H::NewKeyBlocksDeletes { parent, .. } => {
            reach(old(&[Fails]) && parent.eq_ignore_ascii_case(&difference.object), Anywhere)
        }
        H::KeyActionStarts { .. } | H::KeyActionsStop { .. } => reach(old(&[Fails, WritesDiffer]), Anywhere),
        H::TriggerFiresForAll { .. } | H::PublishedWithoutKey | H::OtherRowsVisible => {
            reach(old(&[Fails, ReadsDiffer, WritesDiffer]), Anywhere)
        }
        H::WidensEarly { .. } => reach(old(&[ReadsDiffer, WritesDiffer, WriteLost]), Own),
        H::OldNameIsView | H::NewNameIsView => reach(either(&[Fails, ApplicationFails]), Own),
        H::MoreColumns { .. }
        | H::OtherColumns { .. }
        | H::TwoFormsBreakInsert { .. }
        | H::HiddenColumnBreaksInsert { .. } => reach(old(&[ApplicationFails]), Own),

        // An old rule or type still holds for the new release.
        H::UniqueUntilDropped => reach(new(&[Fails, WritesDiffer]), Own),
        H::ActsWhileHidden { .. } => reach(new(&[Fails, WritesDiffer]), Anywhere),
        H::WiderAfterSwap { .. }
        | H::WiderAfterDrop { .. }
        | H::WidensLater { .. }
        | H::ZoneChangesLater { .. }
        | H::TypeChangesAtSwap { .. }
        | H::BothTypes { .. }
        | H::DeclaredTypeStays { .. }
        | H::RoundedUntilFinish { .. }
        | H::CopyHasOtherType { .. } => reach(new(&[Fails, ReadsDiffer, WritesDiffer]), Own),
        H::NeitherName { .. } => reach(either(&[Fails, ApplicationFails, Definition]), Anywhere),
        H::LabelChangesLater { .. } | H::TriggerChangesLater { .. } => {
            reach(new(&[Fails, ReadsDiffer, WritesDiffer, Definition]), Anywhere)
        }

        // Rows and values.
        H::RowsDeletedEarly { cascades, .. } if old(&[ReadsDiffer]) => {
            if cascades.is_empty() {
                Own
            } else {
                Anywhere
            }
        }
        H::RowsDeletedLate { cascades, .. } if new(&[ReadsDiffer]) => {
            if cascades.is_empty() {
                Own
            } else {
                Anywhere
            }
        }
        H::RowsDeletedLate { .. } => reach(new(&[Fails]), Anywhere),
        H::UpdateOfColumnInUse { .. } => reach(old(&[ReadsDiffer, WritesDiffer, Fails]), Own),
        H::UpdatesNotFollowed { .. }
        | H::OldRowsKeepDefault { .. }
        | H::FollowsUpdate { .. }
        | H::FollowsSource { .. }
        | H::NullUntilRefilled { .. }
        | H::FilledValueGoesStale { .. }
        | H::InsertsGetDefault { .. }
        | H::BatchesMissWrites => reach(old(&[WriteLost]), Own),
        H::InsertMissesWrites | H::UpdateMissesWrites | H::WritesAfterCopyLost { .. } => {
            reach(old(&[WriteLost]), Anywhere)
        }
        H::NullBecomesDefault { .. }
        | H::ExplicitNullLost { .. }
        | H::MisfitBecomesNull { .. }
        | H::TimestampMoves { .. }
        | H::NoLongerComputed { .. }
        | H::TriggersOff { .. } => reach(either(&[WritesDiffer]), Own),
        _ => Reach::Nowhere,
    }
}
