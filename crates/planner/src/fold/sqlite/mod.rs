use crate::catalog::Catalog;
use crate::plan::Target;
use crate::script::Statement;
use crate::wording::Refused;

pub(super) fn apply(target: Target, rest: &[Statement], catalog: &mut Catalog) -> (usize, Result<(), Refused>) {
    let (taken, planned) = crate::rules::plan(target, rest, catalog);
    (taken, planned.map(drop))
}
