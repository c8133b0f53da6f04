//! Compares the checkers with their oracles.

use super::generate::{Family, View, history};
use super::{believed, elements, oracle, taken};
use fencepost_history::judge::flaw::{FlawChoice, Sound};
use fencepost_history::{HistoryEvent, HistoryJudge, HistoryVerdict, LeaseTerm};

/// Whether the checker accepts the history; `None` if its verdict is unclear.
pub fn says<F: FlawChoice>(family: &Family, events: &[HistoryEvent]) -> Option<bool> {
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
pub fn truth(family: &Family, events: &[HistoryEvent]) -> Option<bool> {
    match family.view {
        View::Calls => oracle::truth(family.model.parse().unwrap(), events, family.lease, family.error),
        View::Belief => believed::truth(events, family.lease),
        View::Effect => taken::truth(events),
        View::Set => elements::truth(events),
    }
}

/// Whether the checker disagrees with the oracle. With leases or clock errors, it is allowed to answer
/// "unclear".
pub fn is_wrong(family: &Family, said: Option<bool>, truth: Option<bool>) -> bool {
    let may_doubt = family.lease != LeaseTerm::Never || family.error.is_some();
    said != truth && !(said.is_none() && may_doubt)
}

#[derive(Clone, Copy, Debug, Default)]
pub struct VerdictCounts {
    pub legal: u64,
    pub unclear: u64,
    /// The number of histories that the oracle decides but the checker does not.
    pub timid: u64,
}

/// Panics at the first wrong verdict, or if the checker leaves too many histories undecided.
pub fn compare(family: &Family, count: u64) -> VerdictCounts {
    let mut tally = VerdictCounts::default();
    for number in 0..count {
        let events = history(family, number);
        let (truth, said) = (truth(family, &events), says::<Sound>(family, &events));
        tally.legal += u64::from(truth == Some(true));
        tally.unclear += u64::from(said.is_none());
        tally.timid += u64::from(said.is_none() && truth.is_some());
        let is_wrong = is_wrong(family, said, truth);
        assert!(!is_wrong, "{} {number}: {said:?}, not {truth:?}\n{}", family.name, shown(&events));
    }
    let most = count / 10;
    assert!(tally.timid <= most, "{}: undecided without need: {tally:?}", family.name);
    tally
}

pub fn shown(events: &[HistoryEvent]) -> String {
    let line = |event: &HistoryEvent| {
        let HistoryEvent { stamp, who, action, phase, token, tenure, value, .. } = event;
        let token = token.map(|token| format!(" token {token}")).unwrap_or_default();
        let tenure = tenure.map(|tenure| format!(" tenure {tenure}")).unwrap_or_default();
        format!("{:>3}  {} {phase:?} {}{token}{tenure} {value:?}\n", stamp.n, who.0, action.word())
    };
    events.iter().map(line).collect()
}
