//! Makes one renewal of a real client fail in each way, and then leaves it time to renew.
//!
//! A holder that is cut off for a whole lease loses it whatever its library does. Only these worlds show whether the
//! renewal goes on after a failure. A run without faults shows its commands. All runs have the same seed.

use super::commands::{MAX_PER_KIND, first_renewal, places};
use super::dice::percent;
use super::routine::Routine;
use super::targets::all_servers;
use crate::subject::Subject;
use fencepost_model::{Call, ClientEvent, Distribution, EventKind, Fault, FaultKind, PacketFault, Span};
use fencepost_sim::RunResult;

/// Random values follow from the name, so the runs with a fault share that of the run without one.
const NAME: &str = "renewals";
/// The delay of a reply, in percent of the lease. It outlasts any time-out that leaves room for a retry.
const LATE: u64 = 80;
/// The longest hold, in percent of the lease. It outlasts a limit on the number of renewals.
const VERY_LONG: u64 = 2_000;

/// The run without faults. Nobody asks for an extension, so only the library renews.
pub(super) fn rehearsal(lease: Span) -> Routine {
    Routine::new(NAME, lease, 90, 50)
}

/// Empty if the library does not renew, or if its holder stops at a deadline.
pub(super) fn routines(subject: &Subject, lease: Span, run: &RunResult) -> Vec<Routine> {
    let first_grant = run.history.iter().find_map(|event| match event.kind {
        EventKind::Client(ClientEvent::BeliefStarted { tag, deadline, .. }) => Some((tag, deadline)),
        _ => None,
    });
    let (Some((acquire, None)), Some(age)) = (first_grant, first_renewal(run)) else { return Vec::new() };
    let hold = Routine::new(NAME, lease, 320, 280);
    let late = PacketFault::Delay(Distribution::constant(percent(lease, LATE)));
    let mut all = Vec::new();
    for place in places(run, acquire, Call::Release, MAX_PER_KIND) {
        match place.kind {
            "extend" => all.push(place.struck(hold.clone(), PacketFault::Lose)),
            "extend-reply" => all.push(place.struck(hold.clone(), late.clone())),
            _ => {}
        }
    }
    // A restart refuses connections, and then causes error replies, such as `NOSCRIPT`. It comes just before the second
    // renewal, because the first one loads the scripts.
    if subject.tolerates.is_some() && subject.is_tolerated(FaultKind::Kill) {
        let restart_after = Some(Distribution::constant(percent(lease, 10)));
        let before = (age.0.saturating_mul(200) / lease.0.max(1)).saturating_sub(2);
        all.push(hold.struck(before, Fault::Kill { who: all_servers(), restart_after }, Span::ZERO));
    }
    let very_long = Routine::new("very-long-hold", lease, VERY_LONG, VERY_LONG - 200);
    all.push(very_long.thinking(70).waiting(percent(lease, 10)));
    all
}
