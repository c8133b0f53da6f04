//! Tests that a lock is judged the same if its state is shrunk whenever it is idle.

use super::random::Rng;
use super::reading::events;
use fencepost_history::{
    Action, HistoryEvent, HistoryJudge, HistoryRules, HistoryVerdict, LeaseTerm, ObjectId, Phase, Report,
};
use fencepost_model::Span;

/// Calls of three owners, mostly in turns, with some mistakes and unknown outcomes.
fn history(rng: &mut Rng) -> String {
    let (mut text, mut time) = (String::new(), 0);
    for turn in 1..=5 {
        let (who, token) = (rng.below(3), if rng.percent(10) { 1 } else { turn });
        let ops = match rng.below(12) {
            0 => "acquiring unknown",
            1 => "acquiring acquired",
            2 => "acquiring acquired lost",
            3 => "releasing released",
            4 => "acquiring granted acquired write releasing ended released",
            _ => "acquiring acquired releasing released",
        };
        for op in ops.split(' ') {
            time += rng.below(8);
            text += &format!("t={time} who={who} op={op} token={token}\n");
        }
    }
    text
}

#[test]
fn other_locks_in_between_change_no_verdict() {
    let mut broken = 0;
    for seed in 0..150 {
        let mut rng = Rng(seed);
        let events = events(history(&mut rng).as_bytes(), None).unwrap();
        let rules = HistoryRules {
            lease: [LeaseTerm::Unknown, LeaseTerm::Never, LeaseTerm::Of(Span(12))][rng.below(3) as usize],
            clock_error: rng.percent(40).then_some(Span(4)),
            order_shows_beliefs: true,
            search: rng.percent(50),
            ..HistoryRules::of(
                ["fenced", "fenced", "semaphore:1", "mutex"][rng.below(4) as usize].parse().unwrap(),
            )
        };
        let mut crowded = HistoryJudge::new(rules);
        for event in &events {
            crowded.take(event);
            // A refused call changes no verdict, and this many locks make the judge shrink the idle ones.
            let refused =
                HistoryEvent { action: Action::Acquire, phase: Phase::Fail, invoked: None, ..event.clone() };
            (1..300).for_each(|key| crowded.take(&HistoryEvent { key: ObjectId(key), ..refused.clone() }));
        }
        let findings = |report: Report| -> Vec<_> {
            report.rows.into_iter().filter(|row| row.opinion.example().is_some()).collect()
        };
        let alone = HistoryJudge::new(rules).judge(&events);
        broken += u32::from(matches!(alone.worst(), HistoryVerdict::Violated(_)));
        assert_eq!(findings(crowded.finish()), findings(alone), "seed {seed}");
    }
    assert!((30..120).contains(&broken), "{broken} of 150 are broken: too one-sided");
}
