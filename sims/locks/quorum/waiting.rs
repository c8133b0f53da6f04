//! Waiting between proposals: polling a lock that is held, and backing off after being outbid.

use super::QuorumLock;
use super::observed_versions::LeaseJudgement;
use super::proposal::ProposalHistory;
use super::round::{Failure, NodeReports};
use crate::shared::polling::pause_before_retry;
use crate::stores::Purpose;
use crate::stores::register::{RegisterRequest, Registers, Version};
use fencepost_lock::Env;
use fencepost_model::{Mono, Refusal, Span};

#[derive(Clone, Copy)]
pub(super) struct BackOff {
    until: Mono,
    /// The number of proposals in a row that were outbid.
    failures: u32,
}

impl<E: Env, P: Registers> QuorumLock<E, P> {
    /// Waits for the withdrawals of this process's earlier acquires, and continues the back-off of the last one.
    /// Returns the number of proposals in a row that were outbid, or a refusal if `until` would pass first.
    pub(super) async fn wait_for_earlier_acquires(
        &self,
        proposals: &ProposalHistory,
        until: Mono,
    ) -> Result<u32, Refusal> {
        let pauses = (self.settings.retry_min, self.settings.retry_max);
        while self.contested.borrow().iter().any(|it| it.key == proposals.key) {
            if !pause_before_retry(&self.env, pauses, until).await {
                return Err(Refusal::TimedOut);
            }
        }
        let interrupted = self.interrupted.borrow().get(&proposals.key).copied();
        let is_recent = |it: &BackOff| self.env.mono() < it.until + self.settings.retry_max;
        let Some(back_off) = interrupted.filter(is_recent) else { return Ok(0) };
        self.wait_until_free(proposals, until, back_off, Failure::Outbid).await?;
        Ok(back_off.failures)
    }

    /// Reads the register, and returns its newest version if the lock may be free. Unlike a prepare, a read
    /// disturbs nobody's proposal and costs no disk sync.
    pub(super) async fn read_if_free(&self, proposals: &ProposalHistory) -> Result<Version, Failure> {
        let majority = self.settings.majority();
        let agree = |seen: &NodeReports| seen.count_version(seen.version()) >= majority;
        let read = RegisterRequest::Read { key: proposals.key.clone() };
        let seen = self.round(Purpose::Acquire, read, None, agree).await?;
        let newest = seen.version();
        if newest.content.is_none() || proposals.is_mine(newest.content) {
            return Ok(newest);
        }
        let (now, mut observed) = (self.env.mono(), self.observed.borrow_mut());
        let certain = agree(&seen);
        let verdict = if certain {
            observed.seen_on_majority(&proposals.key, newest, now, &self.settings)
        } else {
            observed.seen_on_minority(&proposals.key, newest, now, &self.settings)
        };
        if verdict == LeaseJudgement::Wait { Err(Failure::Held { certain }) } else { Ok(newest) }
    }

    /// Draws a random pause, so that contenders do not retry in lockstep. The more proposals have failed in a
    /// row, the longer it may be.
    pub(super) fn pause(&self, failures: u32) -> Span {
        self.env.random_span(self.settings.retry_min, self.settings.longest_pause(failures))
    }

    /// The pause after an outbid extension. It is shorter than any contender's, because the lease is running out.
    pub(super) fn pause_of_holder(&self, failures: u32) -> Span {
        if self.holder_backs_off {
            return self.pause(failures);
        }
        self.env.random_span(Span::ZERO, self.settings.retry_min)
    }

    pub(super) fn back_off(&self, failures: u32) -> BackOff {
        BackOff { until: self.env.mono() + self.pause(failures), failures }
    }

    /// Polls the register after a failed attempt, until the lock may be free. Returns the latest reason for a
    /// refusal if the caller's deadline would pass first.
    pub(super) async fn wait_until_free(
        &self,
        proposals: &ProposalHistory,
        until: Mono,
        mut back_off: BackOff,
        mut last: Failure,
    ) -> Result<(), Refusal> {
        loop {
            if back_off.until >= until {
                self.interrupted.borrow_mut().insert(proposals.key.clone(), back_off);
                return Err(last.refusal());
            }
            self.env.sleep_until_retry(back_off.until).await;
            let Err(failure) = self.read_if_free(proposals).await else { return Ok(()) };
            back_off =
                self.back_off(if matches!(failure, Failure::Held { .. }) { 0 } else { back_off.failures });
            last = failure;
        }
    }
}
