//! Learns the rhythm of a scheduler or a leader, and counts its ticks.

use super::marks::Effect;
use fencepost_model::{Instant, Span};
use std::collections::BTreeMap;

/// The time for which a run goes on normally after its start, and after each effect in its first two minutes. So the
/// first ticks of a scheduler come on time.
pub const MINUTE: Span = Span::from_secs(62);
/// Copies that repeat this many ticks of each other both lead.
pub const REPEATS_OF_TWO_LEADERS: usize = 3;
/// A tick is on time if it is off by at most this fraction of the period.
const ON_TIME: u64 = 8;
/// Two runs with different clocks fire at the same time of day if they agree this well.
const SAME_TIME: Span = Span::from_millis(40);

/// An effect that comes again and again.
#[derive(Clone, Debug)]
pub struct Ticks {
    pub kind: String,
    pub period: Span,
    /// The number of effects in one tick.
    pub size: usize,
    /// The time up to which the runs without faults show each tick on time.
    pub until: Instant,
    /// The most effects with one name; `None` unless each tick has names of its own.
    per_name: Option<usize>,
    /// The time of one tick in the run with all copies; `None` unless the time of day decides when it fires.
    grid: Option<Instant>,
}

impl Ticks {
    /// Learns from the effects of one kind in the run with a single copy. `None` if they have no rhythm.
    pub fn learn(effects: &[&Effect], end: Instant) -> Option<Ticks> {
        let horizons = std::iter::successors(Some(MINUTE), |it| Some(it.saturating_mul(2)));
        horizons.map(|it| Instant::START + it).take_while(|until| until.0 < 2 * end.0).find_map(|until| {
            let seen = &effects[..effects.partition_point(|it| it.at <= until)];
            let longest = seen.windows(2).map(|pair| pair[1].at.since(pair[0].at)).max()?;
            let ticks: Vec<&[&Effect]> = seen.chunk_by(|a, b| b.at.since(a.at).0 <= longest.0 / 2).collect();
            if ticks.len() < 3 || until.min(end).since(seen.last()?.at) > longest.saturating_mul(2) {
                return None;
            }
            let mut periods: Vec<Span> = ticks.windows(2).map(|it| it[1][0].at.since(it[0][0].at)).collect();
            periods.sort();
            let [in_all, in_one] =
                [most_with_one_name(seen), ticks.iter().map(|it| most_with_one_name(it)).max()?];
            Some(Ticks {
                kind: seen[0].kind.clone(),
                period: periods[periods.len() / 2],
                size: ticks[1].len(),
                until,
                per_name: (in_all == in_one && seen.iter().all(|it| it.job.is_some())).then_some(in_all),
                grid: None,
            })
        })
    }

    /// Finds out whether the time of day decides. `alone` is a run whose clock is `ahead` of that of `together`.
    pub fn align(&mut self, alone: &[Effect], together: &[Effect], ahead: Span) {
        let [alone, together] = [alone, together].map(|effects| self.second_tick(effects));
        let Some((alone, together)) = alone.zip(together) else { return };
        let is_in_step = |one: Instant| self.offset(one, together) < SAME_TIME;
        self.grid = (is_in_step(alone + ahead) && !is_in_step(alone)).then_some(together);
    }

    /// The distance of a time from the nearest multiple of the period after `origin`.
    fn offset(&self, at: Instant, origin: Instant) -> Span {
        let phase = at.0.abs_diff(origin.0) % self.period.0.max(1);
        Span(phase.min(self.period.0 - phase))
    }

    pub fn own<'a>(&self, effects: &'a [Effect]) -> Vec<&'a Effect> {
        effects.iter().filter(|effect| effect.kind == self.kind).collect()
    }

    /// The time of the second tick. The first may be part of the start.
    pub fn second_tick(&self, effects: &[Effect]) -> Option<Instant> {
        let own = self.own(effects);
        let first = own.first()?.at;
        own.iter().map(|effect| effect.at).find(|at| at.since(first).0 > self.period.0 / 4 * 3)
    }

    /// Whether ticks can be counted although several copies take turns.
    pub const fn is_countable(&self) -> bool {
        self.per_name.is_some() || self.grid.is_some()
    }

    /// The effects that repeat a tick.
    pub fn repeats<'a>(&self, effects: &'a [Effect]) -> Vec<&'a Effect> {
        let (own, mut counts, mut repeats) = (self.own(effects), BTreeMap::new(), Vec::new());
        for (position, effect) in own.iter().enumerate() {
            let count = counts.entry(&effect.job).or_insert(0);
            *count += 1;
            let is_repeat = match self.per_name {
                Some(most) => *count > most,
                None => self.is_one_too_many(&own[..=position], repeats.len()),
            };
            repeats.extend(is_repeat.then_some(*effect));
        }
        repeats
    }

    /// Whether the last of these effects repeats a tick that has no name. `known` of the others do.
    fn is_one_too_many(&self, effects: &[&Effect], known: usize) -> bool {
        let [.., previous, last] = effects else { return false };
        let is_rival = previous.attempt != last.attempt && last.at.since(previous.at).0 <= self.period.0 / 2;
        let Some(grid) = self.grid else { return is_rival };
        let slack = Span(self.period.0 / ON_TIME);
        let due = (last.at + slack).since(effects[0].at).0 / self.period.0 + 1;
        // A late copy may fire its own tick next to a punctual one. Two late copies make up for the same tick.
        let is_late = |effect: &Effect| self.offset(effect.at, grid) > slack;
        effects.len() - known > due as usize * self.size || is_rival && is_late(previous) && is_late(last)
    }

    /// The longest time without a tick that ends after `since`, and the number of ticks that are missing in it.
    /// `None` if none is missing.
    pub fn longest_gap(&self, effects: &[Effect], since: Instant) -> Option<(Span, u64)> {
        let own = self.own(effects);
        let gaps = own.windows(2).filter(|pair| pair[1].at > since).map(|pair| pair[1].at.since(pair[0].at));
        let gap = gaps.max()?;
        let missing = ((gap.0 + self.period.0 / ON_TIME) / self.period.0).saturating_sub(1);
        (missing > 0).then_some((gap, missing))
    }
}

fn most_with_one_name(effects: &[&Effect]) -> usize {
    let mut counts = BTreeMap::new();
    effects.iter().for_each(|effect| *counts.entry(&effect.job).or_insert(0) += 1);
    counts.into_values().max().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fired(ticks: &[(usize, u64)]) -> Vec<Effect> {
        let effect = |&(attempt, second): &(usize, u64)| Effect {
            index: 0,
            attempt,
            at: Instant::START + Span::from_secs(second),
            kind: "mail".to_owned(),
            job: None,
        };
        ticks.iter().map(effect).collect()
    }

    fn each_minute() -> Ticks {
        let alone = fired(&[(0, 4), (0, 64), (0, 124), (0, 184)]);
        let mut ticks = Ticks::learn(&alone.iter().collect::<Vec<_>>(), Instant(u64::MAX / 4)).unwrap();
        ticks.align(&alone, &fired(&[(0, 5), (1, 65)]), Span::from_secs(1));
        ticks
    }

    #[test]
    fn a_tick_may_have_several_effects_and_a_long_period() {
        let effects = fired(&[0, 1, 2, 3600, 3601, 3602, 7200, 7201, 7202, 10_800].map(|at| (0, at)));
        let ticks = Ticks::learn(&effects.iter().collect::<Vec<_>>(), Instant(u64::MAX / 4)).unwrap();
        assert_eq!((ticks.period, ticks.size), (Span::from_secs(3600), 3));
    }

    #[test]
    fn a_late_tick_is_no_repeat_unless_another_copy_has_made_up_for_it() {
        let repeats = |ticks: &[(usize, u64)]| each_minute().repeats(&fired(ticks)).len();
        assert_eq!(repeats(&[(0, 5), (1, 65), (0, 67), (1, 125)]), 1);
        assert_eq!(repeats(&[(0, 5), (1, 125), (0, 127), (1, 185)]), 0);
        assert_eq!(repeats(&[(0, 5), (1, 1530), (0, 1531), (1, 1565)]), 1);
    }

    #[test]
    fn missing_ticks_are_counted() {
        let gap = |ticks: &[(usize, u64)]| each_minute().longest_gap(&fired(ticks), Instant::START);
        assert_eq!(gap(&[(0, 5), (1, 78), (1, 125)]), None);
        assert_eq!(gap(&[(0, 5), (1, 185)]), Some((Span::from_secs(180), 2)));
    }
}
