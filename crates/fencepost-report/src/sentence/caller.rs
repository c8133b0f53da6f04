//! Describes the ways in which a real client fails its caller.

use crate::formatting::in_words;
use fencepost_model::{CallerFlaw, Evidence, Roster, Violation};

pub(super) fn sentence(violation: &Violation, call: &str, roster: &Roster) -> String {
    let Evidence::Caller { flaw, lock, owner, since, bound, .. } = violation.evidence else {
        return String::new();
    };
    let (lock, owner, began) = (roster.lock(lock), roster.owner_label(owner), since.in_seconds());
    let [took, bound] = [violation.at.since(since), bound].map(in_words);
    let call = format!("{owner}'s {call} of `{lock}` (started at {began})");
    let unused = format!("nobody used `{lock}` for {took} from {began} on, but {owner} asked in vain");
    match flaw {
        CallerFlaw::SlowHandOver => {
            format!("{unused}; a hand-over may take {bound}, unless the system file has a longer `poll`")
        }
        CallerFlaw::LateExpiry => format!(
            "{unused}; an abandoned lock has to end with its lease of {bound}, unless the system file has a longer `lock-delay`"
        ),
        CallerFlaw::NoRecovery => format!("{unused}, for more than {bound} after the last fault"),
        CallerFlaw::Error => {
            format!("{call} failed after {took}, although the servers and the network worked")
        }
        CallerFlaw::FalseRefusal => {
            format!("{call} answered \"not held\", although {owner} held the lock and everything worked")
        }
        CallerFlaw::FalseExtension => {
            format!("{call} succeeded, although the lock had gone to another owner")
        }
        CallerFlaw::ShortWait => format!("{call} gave up after {took}, but was asked to wait for {bound}"),
        CallerFlaw::LongWait => format!("{call} took {took}, but was asked to wait for only {bound}"),
        CallerFlaw::SlowCall => format!("{call} took {took}, although everything worked"),
        CallerFlaw::FalseLoss => {
            format!("{owner} lost `{lock}` {took} after it got it at {began}, although everything worked")
        }
        CallerFlaw::FalseStatus => {
            format!("{call} said that it held the lock, which it had released or not got")
        }
        CallerFlaw::StaleStatus => format!(
            "{call} said that it held the lock, which had gone to another owner more than {bound} earlier"
        ),
        other => other.meaning().to_owned(),
    }
}
