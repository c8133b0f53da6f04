//! Searches the options of an advice file for changes that satisfy a condition.

use super::cures::program;
use super::{SuggestedChange, is_server_option, options, switches, time_options};
use fencepost_model::{SettingKind, SettingValue, Span};
use fencepost_scenario::Advice;

/// Changes that are made together.
pub(crate) type Candidate = Vec<SuggestedChange>;

const MILLISECOND: u64 = 1_000_000;

/// The factors by which all times are stretched or shrunk together.
const FACTORS: [u64; 14] = [2, 3, 4, 5, 6, 7, 8, 10, 12, 15, 20, 30, 60, 100];

/// The kinds of change, from the most to the least welcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ChangeKind {
    /// A time that is in use gets longer, or shorter if that is the goal.
    Time,
    /// A flag or a word gets another value, or a time is left out.
    Switch,
    /// A count or a factor gets larger.
    Number,
    /// Several times change by the same factor. Libraries often demand that one stays longer than another.
    Scale,
    /// A time that was left out gets a value, or a time moves against the direction of the goal.
    OtherTime,
    /// An option of the server changes. The user may not be allowed to do that.
    Server,
    /// A switch changes together with a time.
    Pair,
    /// The program changes: the resource or the provider checks something, or the work commits earlier.
    Program,
}

/// A search for changes to one advice file.
#[derive(Clone, Copy)]
pub(crate) struct CandidateSearch<'a> {
    pub advice: &'a Advice,
    /// The longest time that is worth trying.
    pub reach: Span,
    /// Whether the goal calls for shorter times.
    pub shortens: bool,
    pub is_sufficient: &'a dyn Fn(&[SuggestedChange]) -> bool,
}

impl CandidateSearch<'_> {
    /// The sufficient changes of one kind, the smallest first.
    pub fn of_kind(&self, kind: ChangeKind) -> Vec<Candidate> {
        let sufficient = |all: Vec<SuggestedChange>| {
            all.into_iter().map(|one| vec![one]).filter(|one| (self.is_sufficient)(one)).collect::<Vec<_>>()
        };
        match kind {
            ChangeKind::Time => self.times(false, self.shortens),
            ChangeKind::Switch => sufficient(self.switches(false)),
            ChangeKind::Number => self.numbers(),
            ChangeKind::Scale => self.scaled().into_iter().collect(),
            ChangeKind::OtherTime => [self.new_times(), self.times(false, !self.shortens)].concat(),
            ChangeKind::Server => [sufficient(self.switches(true)), self.times(true, self.shortens)].concat(),
            ChangeKind::Pair => {
                let first = [self.switches(false), self.switches(true), program(self.advice)];
                first.concat().iter().flat_map(|switch| self.after(switch)).collect()
            }
            ChangeKind::Program => sufficient(program(self.advice)),
        }
    }

    /// The switches among the server's options, or among all others.
    fn switches(&self, of_server: bool) -> Vec<SuggestedChange> {
        let mut all = switches(&self.advice.variant);
        all.retain(|change| is_server_option(self.advice, &change.option) == of_server);
        all
    }

    /// Changes of one time that is in use: of the server's options, or of all others.
    fn times(&self, of_server: bool, shortens: bool) -> Vec<Candidate> {
        let mut found = Vec::new();
        for option in time_options(&self.advice.variant) {
            if option.now == Span::ZERO || is_server_option(self.advice, &option.name) != of_server {
                continue;
            }
            // A much shorter interval may satisfy a formula, but it floods the store.
            let shortest = if self.shortens { 0 } else { option.now.0 / 8 };
            let end = match shortens {
                true => shortest.max(option.min.0).max(MILLISECOND).min(option.now.0),
                false => self.reach.min(option.max).max(option.now).0,
            };
            let change = |value| vec![SuggestedChange::of(&option.name, option.now, Span(value))];
            let then = nearest(option.now.0, end, MILLISECOND, &|value| (self.is_sufficient)(&change(value)));
            found.extend(then.map(|then| (then.abs_diff(option.now.0), change(then))));
        }
        found.sort_by_key(|(difference, _)| *difference);
        found.into_iter().map(|(_, change)| change).collect()
    }

    /// Gives a time that was left out, such as an expiry, the longest value that is sufficient.
    fn new_times(&self) -> Vec<Candidate> {
        let unused = time_options(&self.advice.variant).into_iter().filter(|option| option.now == Span::ZERO);
        let own = unused.filter(|option| !is_server_option(self.advice, &option.name));
        own.filter_map(|option| {
            let change = |value| vec![SuggestedChange::of(&option.name, Span::ZERO, Span(value))];
            let longest = self.reach.min(option.max).0;
            let is_sufficient = |value| (self.is_sufficient)(&change(value));
            let round = round_numbers(longest.saturating_add(1), MILLISECOND).first().copied();
            let then = round.filter(|round| is_sufficient(*round));
            then.or_else(|| nearest(round?, MILLISECOND, MILLISECOND, &is_sufficient)).map(change)
        })
        .collect()
    }

    fn numbers(&self) -> Vec<Candidate> {
        let mut found = Vec::new();
        for (spec, now) in options(&self.advice.variant) {
            let (SettingKind::Number { max, .. }, SettingValue::Number(now)) = (spec.kind, now) else {
                continue;
            };
            if !is_server_option(self.advice, spec.name) {
                let change = |value: u64| vec![SuggestedChange::of(spec.name, now, value)];
                let end = now.saturating_mul(16).max(100).min(max);
                found.extend(nearest(now, end, 1, &|value| (self.is_sufficient)(&change(value))).map(change));
            }
        }
        found
    }

    /// Changes all times by the smallest sufficient factor, and then takes back the changes that are not
    /// needed.
    fn scaled(&self) -> Option<Candidate> {
        let mut times = time_options(&self.advice.variant);
        times.retain(|option| option.now > Span::ZERO && !is_server_option(self.advice, &option.name));
        let by = |factor: u64| -> Option<Candidate> {
            let all = times.iter().map(|option| {
                let then =
                    if self.shortens { option.now.0 / factor } else { option.now.0.saturating_mul(factor) };
                let then = Span(then - then % rounding_unit(then, MILLISECOND)).clamp(option.min, option.max);
                (then <= self.reach.max(option.now))
                    .then(|| SuggestedChange::of(&option.name, option.now, then))
            });
            Some(all.flatten().collect()).filter(|all: &Candidate| all.len() > 1)
        };
        let mut all = FACTORS.into_iter().filter_map(by).find(|all| (self.is_sufficient)(all))?;
        for index in (0..all.len()).rev() {
            let without = [&all[..index], &all[index + 1..]].concat();
            if !without.is_empty() && (self.is_sufficient)(&without) {
                all = without;
            }
        }
        Some(all)
    }

    /// The changes of another time that are sufficient together with `switch`.
    fn after(&self, switch: &SuggestedChange) -> Vec<Candidate> {
        let both = |rest: &[SuggestedChange]| [std::slice::from_ref(switch), rest].concat();
        let is_sufficient = |rest: &[SuggestedChange]| {
            rest.iter().all(|change| change.option != switch.option) && (self.is_sufficient)(&both(rest))
        };
        if is_sufficient(&[]) {
            return Vec::new();
        }
        let search = CandidateSearch { is_sufficient: &is_sufficient, ..*self };
        [search.times(false, self.shortens), search.new_times()]
            .concat()
            .iter()
            .map(|rest| both(rest))
            .collect()
    }
}

/// The round numbers after `from`, up to and including `to`, in that order. `to` may be the smaller one.
fn round_numbers(from: u64, to: u64) -> Vec<u64> {
    let tenths =
        (0..19).flat_map(|power| [10, 15, 20, 30, 40, 50, 60, 80].map(|digits| digits * 10_u128.pow(power)));
    let mut all: Vec<u64> = tenths.map(|tenths| (tenths / 10) as u64).collect();
    all.retain(|value| from.min(to) < *value && *value < from.max(to));
    if to < from {
        all.reverse();
    }
    all.extend((to != from).then_some(to));
    all.dedup();
    all
}

/// The sufficient value that is nearest to `now` on the way to `end`, rounded as a person would type it.
fn nearest(now: u64, end: u64, smallest_unit: u64, is_sufficient: &dyn Fn(u64) -> bool) -> Option<u64> {
    let mut insufficient = now;
    for value in round_numbers(now, end) {
        if is_sufficient(value) {
            return Some(bisect(value, insufficient, smallest_unit, is_sufficient));
        }
        insufficient = value;
    }
    None
}

/// Moves `good` as near to `bad` as `is_good` allows, to at most three digits. Rounder values are tried
/// first, because some options accept only whole seconds.
pub(crate) fn bisect(mut good: u64, mut bad: u64, smallest_unit: u64, is_good: &dyn Fn(u64) -> bool) -> u64 {
    let finest = rounding_unit(good.max(bad), smallest_unit);
    for unit in [finest * 100, finest * 10, finest] {
        loop {
            let middle = (good.midpoint(bad) + unit / 2) / unit * unit;
            if middle <= good.min(bad) || middle >= good.max(bad) {
                break;
            }
            if is_good(middle) { good = middle } else { bad = middle }
        }
    }
    good
}

/// The power of ten to which a value is rounded so that at most three digits remain; at least `smallest`.
fn rounding_unit(value: u64, smallest: u64) -> u64 {
    let mut unit = smallest;
    while value / unit >= 1_000 {
        unit *= 10;
    }
    unit
}

#[cfg(test)]
mod tests {
    use super::*;

    fn millis(now: u64, end: u64, is_sufficient: fn(u64) -> bool) -> Option<u64> {
        let found = nearest(now * MILLISECOND, end * MILLISECOND, MILLISECOND, &|value| {
            is_sufficient(value / MILLISECOND)
        });
        found.map(|value| value / MILLISECOND)
    }

    #[test]
    fn the_smallest_sufficient_change_is_proposed_in_a_round_number() {
        assert_eq!(millis(10_000, 3_600_000, |value| value >= 23_437), Some(23_500));
        assert_eq!(millis(1_000, 3_600_000, |value| value >= 2_718), Some(2_720));
        assert_eq!(millis(30_000, 1, |value| value <= 4_567), Some(4_560), "a shorter time");
    }

    #[test]
    fn nothing_is_proposed_that_is_not_allowed() {
        assert_eq!(millis(10_000, 60_000, |value| value >= 61_000), None, "a minute at most");
        assert_eq!(millis(10_000, 60_000, |value| value >= 60_000), Some(60_000));
        assert_eq!(millis(10_000, 60_000, |value| value >= 23_437 && value % 1_000 == 0), Some(24_000));
        assert_eq!(
            millis(15_000, 1, |value| (10_000..10_500).contains(&value)),
            Some(10_400),
            "at least 10 s"
        );
    }
}
