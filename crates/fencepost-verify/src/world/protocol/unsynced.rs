//! Draws a world in which servers are killed while they sync a grant, start again, and lose power during its work.
//!
//! Any later sync would save the data that the kill has left unsynced. So there is one client, and the work is quiet.

use super::{EASY_SYNC, Stage, all_servers, nth, on, percent, range};
use fencepost_model::TriggerEvent::{AcquireSent, Acquired};
use fencepost_model::{Fault, Span, WorkloadPlan};
use fencepost_scenario::drawn::{Conditions, TargetSpec};

const TENURES: u64 = 6;

impl Stage<'_> {
    pub(super) fn unsynced_grants(&self, plain: WorkloadPlan) -> Conditions {
        let Stage { ref dice, subject, election, lease, latency, .. } = *self;
        let work = election.min(percent(lease, 50)).min(subject.job.work.unwrap_or(lease));
        let workload = WorkloadPlan { hold: range(work, work), think: range(election, election), ..plain };
        let who = match subject.has_leader() && !dice.one_in(4) {
            true => TargetSpec::All("follower".to_owned()),
            false => all_servers(),
        };
        let (restart_after, until_synced) =
            (Some(dice.up_to(latency)), latency + EASY_SYNC.saturating_mul(2));
        let mut faults = Vec::new();
        // The first acquire has to wait for an election.
        for tenure in 2..=TENURES {
            let kill = Fault::Kill { who: who.clone(), restart_after: restart_after.clone() };
            let power_cut = Fault::PowerCut { who: who.clone(), restart_after: restart_after.clone() };
            faults.push((nth(on(AcquireSent, until_synced), tenure), kill));
            faults.push((nth(on(Acquired, work), tenure), power_cut));
        }
        let length = (work + election).saturating_mul(TENURES) + election.saturating_mul(2);
        let sync = Some(range(Span(EASY_SYNC.0 / 2), EASY_SYNC));
        Conditions { length, clients: 1, owners: 1, latency: dice.up_to(latency), sync, workload, faults }
    }
}
