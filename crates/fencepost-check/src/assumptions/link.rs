//! Measures how the network delayed and duplicated the messages of a tenure.

use super::{ExcessCause, Scope};
use fencepost_model::{Span, TenureId};

pub(super) fn longest_delay(scope: &Scope<'_>, id: TenureId) -> Option<(Span, ExcessCause)> {
    let tenure = scope.state.tenure(id)?;
    let attempt = scope.state.attempt(tenure.attempt)?;
    Some((attempt.longest_delay, ExcessCause::Message(tenure.owner(), attempt.slowest_target)))
}

pub(super) fn duplicates(scope: &Scope<'_>, id: TenureId) -> Option<(u64, ExcessCause)> {
    let tenure = scope.state.tenure(id)?;
    Some((u64::from(tenure.duplicates), ExcessCause::Message(tenure.owner(), None)))
}
