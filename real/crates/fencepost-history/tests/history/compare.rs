//! Compares the checkers with their oracles.

use super::generate::{Family, View, history};
use super::{belief_oracle, effect_oracle, oracle, set_oracle};
use fencepost_history::judge::flaw::{FlawChoice, NoFlaw};
use fencepost_history::{HistoryEvent, HistoryJudge, HistoryVerdict, LeaseTerm};

/// Whether the checker accepts the history; `None` if its verdict is unclear.
pub fn checker_verdict<F: FlawChoice>(family: &Family, events: &[HistoryEvent]) -> Option<bool> {
    let report = HistoryJudge::<F>::flawed(family.rules()).judge(events);
    let opinion = match family.view {
        View::Belief => report.of("exclusive-belief"),
        View::Effect => report.of("exclusive-effect"),
        View::Calls | View::Set => Some(report.worst()),
    };
    match opinion {
        Some(HistoryVerdict::Holds | HistoryVerdict::NotOffered) | None => Some(true),
        Some(HistoryVerdict::Violated(_)) => Some(false),
        Some(HistoryVerdict::Unclear(_)) => None,
    }
}

/// Whether the oracle accepts the history; `None` if it cannot be decided.
pub fn oracle_verdict(family: &Family, events: &[HistoryEvent]) -> Option<bool> {
    match family.view {
        View::Calls => oracle::verdict(family.model.parse().unwrap(), events, family.lease, family.error),
        View::Belief => belief_oracle::verdict(events, family.lease),
        View::Effect => effect_oracle::verdict(events),
        View::Set => set_oracle::verdict(events),
    }
}

/// Whether the checker's verdict differs from that of the brute-force oracle. "Unclear" is not counted as
/// wrong for histories with leases or clock errors.
pub fn is_wrong(family: &Family, verdict: Option<bool>, expected: Option<bool>) -> bool {
    let may_doubt = family.lease != LeaseTerm::Never || family.error.is_some();
    verdict != expected && !(verdict.is_none() && may_doubt)
}

#[derive(Clone, Copy, Debug, Default)]
pub struct VerdictCounts {
    pub legal: u64,
    pub unclear: u64,
    /// The number of histories that the oracle decides but the checker does not.
    pub needlessly_unclear: u64,
}

/// Panics at the first wrong verdict, or if the checker leaves too many histories undecided.
pub fn compare(family: &Family, count: u64) -> VerdictCounts {
    let mut tally = VerdictCounts::default();
    for number in 0..count {
        let events = history(family, number);
        let (expected, verdict) =
            (oracle_verdict(family, &events), checker_verdict::<NoFlaw>(family, &events));
        tally.legal += u64::from(expected == Some(true));
        tally.unclear += u64::from(verdict.is_none());
        tally.needlessly_unclear += u64::from(verdict.is_none() && expected.is_some());
        let is_wrong = is_wrong(family, verdict, expected);
        assert!(
            !is_wrong,
            "{} {number}: {verdict:?}, not {expected:?}\n{}",
            family.name,
            format_events(&events)
        );
    }
    let most = count / 10;
    assert!(tally.needlessly_unclear <= most, "{}: undecided without need: {tally:?}", family.name);
    tally
}

pub fn format_events(events: &[HistoryEvent]) -> String {
    let line = |event: &HistoryEvent| {
        let HistoryEvent { stamp, who, action, phase, token, tenure, value, .. } = event;
        let token = token.map(|token| format!(" token {token}")).unwrap_or_default();
        let tenure = tenure.map(|tenure| format!(" tenure {tenure}")).unwrap_or_default();
        format!("{:>3}  {} {phase:?} {}{token}{tenure} {value:?}\n", stamp.n, who.0, action.word())
    };
    events.iter().map(line).collect()
}
