//! Draws what an operator does to a cluster by its protocol, with faults at the same moments.

use super::{Stage, TimedFault, all_servers, any_server, percent, range, role};
use fencepost_model::{Fault, Span};
use fencepost_scenario::drawn::{FaultAction, TargetSpec, Timing};

impl Stage<'_> {
    pub(super) fn maintenance(&self) -> Vec<TimedFault> {
        let Stage { ref dice, election, length, .. } = *self;
        let at = |time: Span| Timing::At(range(time.min(length), time.min(length)));
        let mut all = Vec::new();
        for _ in 0..dice.between(1, 4) {
            let start = dice.percent_of(length, 10, 70);
            let server = role(&dice.pick(&self.subject.servers).name);
            all.push((at(start), self.change(server.clone())));
            for _ in 0..dice.between(0, 2) {
                let who = dice.pick(&[role("leader"), server.clone(), self.anybody()]);
                let after = dice.pick(&[Span::ZERO, self.moment(), dice.percent_of(election, 5, 200)]);
                all.push((at(start + after), self.blow(who, dice.percent_of(election, 200, 600))));
            }
        }
        all
    }

    fn change(&self, server: TargetSpec) -> FaultAction {
        let (dice, followers) = (&self.dice, TargetSpec::All("follower".to_owned()));
        match dice.between(1, 10) {
            1 | 2 => Fault::AddMember { who: server },
            3..=5 => Fault::RemoveMember { who: dice.pick(&[any_server(), role("leader"), followers]) },
            6 => Fault::Failover { who: role("leader"), pause_writes: None, demote: false },
            7 => Fault::RollingRestart {
                who: all_servers(),
                restart_after: dice.up_to(self.election),
                gap: dice.up_to(percent(self.election, 200)),
            },
            _ => Fault::ReplaceMember { who: dice.pick(&[server, role("leader"), all_servers()]) },
        }
    }
}
