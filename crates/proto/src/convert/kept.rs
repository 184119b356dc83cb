//! Data that rollbacks have kept.

use super::{Error, enumeration, list, optional, same_variants};
use crate::{v1, view};
use lockstep_core::kept::{Cause, RestoreMode};

same_variants!(v1::RestoreMode, RestoreMode, Defaults, Columns, Overwrite);

same_variants!(
    v1::KeptCause,
    Cause,
    DefinitionDiffers,
    NoKey,
    Triggers,
    RowGone,
    ParentGone,
    OtherValues,
    Rejected
);

impl From<view::KeptData> for v1::KeptData {
    fn from(
        view::KeptData { id, change, object, is_column, table, rows, nodes, causes, offered_to }: view::KeptData,
    ) -> Self {
        Self {
            id,
            change,
            object,
            is_column,
            table,
            rows,
            nodes,
            causes: causes.into_iter().map(|cause| v1::KeptCause::from(cause).into()).collect(),
            offered_to: offered_to.map(Into::into),
        }
    }
}

impl TryFrom<v1::KeptData> for view::KeptData {
    type Error = Error;

    fn try_from(message: v1::KeptData) -> Result<Self, Error> {
        let v1::KeptData { id, change, object, is_column, table, rows, nodes, causes, offered_to } = message;
        let causes = causes.into_iter().map(|cause| enumeration::<v1::KeptCause, _>("causes", cause));
        Ok(Self {
            id,
            change,
            object,
            is_column,
            table,
            rows,
            nodes,
            causes: causes.collect::<Result<_, _>>()?,
            offered_to: optional("offered_to", offered_to)?,
        })
    }
}

impl From<view::KeptList> for v1::ListKeptDataResponse {
    fn from(view::KeptList { kept, silent_nodes }: view::KeptList) -> Self {
        Self { kept: kept.into_iter().map(Into::into).collect(), silent_nodes }
    }
}

impl TryFrom<v1::ListKeptDataResponse> for view::KeptList {
    type Error = Error;

    fn try_from(v1::ListKeptDataResponse { kept, silent_nodes }: v1::ListKeptDataResponse) -> Result<Self, Error> {
        Ok(Self { kept: list("kept", kept)?, silent_nodes })
    }
}
