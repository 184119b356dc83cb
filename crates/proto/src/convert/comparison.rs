//! What a rehearsal finds when it tries both releases.

use super::{Error, enumeration, list, same_variants};
use crate::v1;
use lockstep_core::comparison::{Comparison, Difference, Effect, Release};

same_variants!(v1::ComparedRelease, Release, Old, New, Both);
same_variants!(
    v1::DifferenceEffect,
    Effect,
    Fails,
    ApplicationFails,
    ReadsDiffer,
    WritesDiffer,
    Accepts,
    Definition,
    WriteLost
);

impl From<Comparison> for v1::ReleaseComparison {
    fn from(
        Comparison { tables, statements, application_statements, differences, not_tried }: Comparison,
    ) -> Self {
        let differences = differences.into_iter().map(Into::into).collect();
        Self { tables, statements, application_statements, differences, not_tried }
    }
}

impl TryFrom<v1::ReleaseComparison> for Comparison {
    type Error = Error;

    fn try_from(message: v1::ReleaseComparison) -> Result<Self, Error> {
        let v1::ReleaseComparison { tables, statements, application_statements, differences, not_tried } = message;
        let differences = list("differences", differences)?;
        Ok(Self { tables, statements, application_statements, differences, not_tried })
    }
}

impl From<Difference> for v1::ReleaseDifference {
    fn from(difference: Difference) -> Self {
        Self {
            release: v1::ComparedRelease::from(difference.release).into(),
            effect: v1::DifferenceEffect::from(difference.effect).into(),
            object: difference.object,
            statement: difference.statement,
            expected: difference.expected,
            found: difference.found,
            is_of_rollback: difference.is_of_rollback,
            after_step: difference.after_step,
            redefined: difference.redefined,
        }
    }
}

impl TryFrom<v1::ReleaseDifference> for Difference {
    type Error = Error;

    fn try_from(message: v1::ReleaseDifference) -> Result<Self, Error> {
        Ok(Self {
            release: enumeration::<v1::ComparedRelease, _>("release", message.release)?,
            effect: enumeration::<v1::DifferenceEffect, _>("effect", message.effect)?,
            object: message.object,
            statement: message.statement,
            expected: message.expected,
            found: message.found,
            is_of_rollback: message.is_of_rollback,
            after_step: message.after_step,
            redefined: message.redefined,
        })
    }
}
