//! Learns from repeats which columns vary, and how they can still be compared.
//!
//! Ids and tokens are compared up to renaming, times as distances from the start of the run, and numbers that a delay
//! changes with a tolerance. Only what is left is masked.

use super::History;
use super::items::{SCHEMA, changed_item};
use super::outcome::{self, Measure, Outcome, Part, differing, part};
use super::roles::Roles;
use crate::fault::InjectedFault;
use chrono::{DateTime, NaiveDateTime};
use fencepost_findings::facts::{Evidence, Item, ItemKind, MASKED, NULL, Role};
use fencepost_model::{Instant, Span};
use std::collections::{BTreeMap, BTreeSet};

/// The seconds by which a time may be off, because programs round it.
const ROUNDING: f64 = 1.0;
/// A shorter value may be in two columns by chance, unless a counter of the server has made it.
const SHORTEST_TOKEN: usize = 8;

pub type Column = (Item, String);

/// The way in which a column is compared, if not value by value.
#[derive(Clone, Debug, PartialEq)]
pub enum Comparison {
    /// Only NULL is told from other values.
    Masked,
    /// A timer fills the column, so NULL is masked too.
    Stamp,
    Time,
    /// A delay changes the number by up to this much.
    Near(f64),
    /// The column shares its values with others, of which this one names the group.
    Linked(Column),
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Noise {
    pub columns: BTreeMap<Column, Comparison>,
    /// The items that still differ between repeats.
    pub unstable: BTreeSet<Item>,
}

impl Noise {
    /// Learns from groups of repeats. The first `usual` groups do the whole work. Each pair in `late` is a usual run,
    /// and the same run with a copy that is late.
    pub fn learn(
        groups: &[Vec<History<'_>>],
        usual: usize,
        late: &[[History<'_>; 2]],
        roles: &Roles,
    ) -> Noise {
        let (plain, mut noise) = (Noise::default(), Noise::default());
        let pairs =
            || groups.iter().enumerate().flat_map(|(index, it)| it.windows(2).map(move |pair| (index, pair)));
        let runs: Vec<&History<'_>> = groups[..usual].iter().flatten().collect();
        let outcomes: Vec<Outcome> = runs.iter().map(|run| plain.outcome(run, roles)).collect();
        let is_usual = |(item, column): &Column| {
            outcomes.iter().any(|it| !new_values(part(it, item), column).is_empty())
        };
        for (_, pair) in pairs().filter(|(index, pair)| *index < usual || pair[0].does_the_same_as(&pair[1]))
        {
            let [one, other] = [0, 1].map(|it| plain.outcome(&pair[it], roles));
            let varying = changed_columns(&one, &other).filter(|it| !is_killed(&pair[0]) || !is_usual(&it.0));
            noise.columns.extend(varying.map(|(column, _)| (column, Comparison::Masked)));
        }
        noise.refine(&runs, &outcomes, roles);
        // The counters of tables that a run creates cannot be moved, so their columns never differ.
        for run in groups.iter().flatten().filter(|run| run.changes.iter().any(|it| it.object == SCHEMA)) {
            generated(run).for_each(|column| _ = noise.columns.entry(column).or_insert(Comparison::Masked));
        }
        late.iter().for_each(|[usual, late]| noise.learn_delay(usual, late, roles));
        pairs()
            .filter(|(_, pair)| !is_killed(&pair[0]))
            .for_each(|(_, pair)| noise.learn_stamps(pair, roles));
        noise.columns.retain(|(item, column), _| roles.of_column(item, column) != Some(Role::Data));
        for (_, pair) in pairs() {
            let [one, other] = [0, 1].map(|it| noise.outcome(&pair[it], roles));
            for (item, own) in &one {
                let distant =
                    own.distant_column(part(&other, item)).or(outcome::relinked(&one, &other, item));
                noise.give_up(distant.map(|column| (item.clone(), column.clone())));
            }
        }
        for (_, pair) in pairs() {
            noise
                .unstable
                .extend(differing(&noise.outcome(&pair[0], roles), &noise.outcome(&pair[1], roles)));
        }
        noise
    }

    /// Masks a column whose distances or links differ between repeats.
    fn give_up(&mut self, column: Option<Column>) {
        let Some(column) = column else { return };
        let linked = Comparison::Linked(column.clone());
        let own =
            self.columns.iter_mut().filter(|(other, comparison)| **other == column || **comparison == linked);
        own.for_each(|(_, comparison)| *comparison = Comparison::Masked);
    }

    /// Finds the times among the columns that vary, and the columns that share ids or tokens in each usual run.
    fn refine(&mut self, runs: &[&History<'_>], outcomes: &[Outcome], roles: &Roles) {
        let counters: BTreeSet<Column> = runs.iter().flat_map(|run| generated(run)).collect();
        let mut symbols: Vec<(Column, Vec<BTreeSet<&str>>)> = Vec::new();
        for (column, comparison) in
            self.columns.iter_mut().filter(|((item, _), _)| item.kind != ItemKind::Answers)
        {
            let values: Vec<_> =
                outcomes.iter().map(|it| new_values(part(it, &column.0), &column.1)).collect();
            let mut all = values.iter().flatten().peekable();
            if all.peek().is_some() && all.all(|value| seconds(value).is_some()) {
                *comparison = if runs.iter().all(|it| it.run.wall > Span::ZERO) {
                    Comparison::Time
                } else {
                    Comparison::Masked
                };
            } else if roles.of(&column.0).0 == Role::Data
                && outcomes.iter().all(|it| !part(it, &column.0).expires)
            {
                symbols.push((column.clone(), values));
            }
        }
        let mut groups: Vec<Vec<usize>> = Vec::new();
        for (index, (column, values)) in symbols.iter().enumerate() {
            let is_linked = |other: &usize| {
                let (other, others) = &symbols[*other];
                let is_counted = counters.contains(column) != counters.contains(other);
                let is_id =
                    |value: &&&str| is_counted || value.len() >= SHORTEST_TOKEN && !value.contains(' ');
                let both =
                    values.iter().zip(others).filter(|(own, other)| !own.is_empty() && !other.is_empty());
                let shared: Vec<BTreeSet<_>> =
                    both.map(|(own, other)| own.intersection(other).filter(is_id).collect()).collect();
                shared.iter().all(|it| !it.is_empty()) && shared.iter().any(|it| it.is_disjoint(&shared[0]))
            };
            let joined: Vec<Vec<usize>> =
                groups.extract_if(.., |group| group.iter().any(is_linked)).collect();
            groups.push(joined.into_iter().flatten().chain([index]).collect());
        }
        for group in groups.iter().filter(|group| group.len() > 1) {
            let (made, named): (Vec<&Column>, Vec<&Column>) =
                group.iter().map(|it| &symbols[*it].0).partition(|it| counters.contains(*it));
            // Counters that run in step say nothing about which of them a column means.
            if let (Some(name), ..=1) = (named.iter().max(), made.len()) {
                let linked =
                    made.iter().chain(&named).map(|it| ((*it).clone(), Comparison::Linked((*name).clone())));
                self.columns.extend(linked);
            }
        }
    }

    /// Learns the time column that is the only difference between two repeats, because a timer has set it in other rows.
    fn learn_stamps(&mut self, pair: &[History<'_>], roles: &Roles) {
        let differ = |noise: &Noise| {
            let [one, other] = [0, 1].map(|it| noise.outcome(&pair[it], roles));
            Vec::from_iter(
                one.keys().filter(|item| part(&one, item).rows != part(&other, item).rows).cloned(),
            )
        };
        for item in differ(self) {
            let times = self.columns.iter().filter(|it| it.0.0 == item && *it.1 == Comparison::Time);
            let mut stamped = times.map(|(column, _)| {
                let mut noise = self.clone();
                noise.columns.insert(column.clone(), Comparison::Stamp);
                noise
            });
            if let Some(noise) = stamped.find(|noise| !differ(noise).contains(&item)) {
                *self = noise;
            }
        }
    }

    /// Learns what a delay changes without any overlap: durations, and the stamps of timers that get further.
    fn learn_delay(&mut self, usual: &History<'_>, late: &History<'_>, roles: &Roles) {
        let [one, other] = [usual, late].map(|run| self.outcome(run, roles));
        let [plain, plain_late] = [usual, late].map(|run| Noise::default().outcome(run, roles));
        let is_same = usual.does_the_same_as(late);
        for (column, [before, after]) in changed_columns(&plain, &plain_late) {
            if usual.endings() != late.endings()
                || part(&one, &column.0).total() != part(&other, &column.0).total()
            {
                continue;
            }
            let numbers =
                |values: &[&str]| values.iter().map(|it| it.parse().ok()).collect::<Option<Vec<f64>>>();
            let nulls = |outcome: &Outcome| {
                part(outcome, &column.0).columns().get(&*column.1).and_then(|it| it.get(NULL)).copied()
            };
            let is_time = after.iter().all(|value| seconds(value).is_some());
            let comparison = match (self.columns.get(&column), numbers(&before).zip(numbers(&after))) {
                _ if is_time && nulls(&plain_late).unwrap_or(0) < nulls(&plain).unwrap_or(0) => {
                    Comparison::Stamp
                }
                (known @ (None | Some(Comparison::Near(_))), Some((before, after))) if is_same => {
                    let distances =
                        before.iter().flat_map(|one| after.iter().map(move |other| (one - other).abs()));
                    let known = if let Some(Comparison::Near(spread)) = known { *spread } else { 0.0 };
                    Comparison::Near(distances.fold(known, f64::max))
                }
                _ => continue,
            };
            self.columns.insert(column, comparison);
        }
    }

    /// The items of a run's outcome that have changed, apart from those that the user has ruled out.
    pub fn outcome(&self, run: &History<'_>, roles: &Roles) -> Outcome {
        let (mut outcome, mut keyed) = (Outcome::new(), BTreeSet::new());
        let mut symbols = BTreeMap::<(&Column, String), Vec<_>>::new();
        let step = run.fault().map_or(Span::ZERO, |fault| fault.clock_step());
        let [wall, length, step] =
            [run.run.wall, run.end().since(Instant::START), step].map(|it| it.0 as f64 / 1e9);
        for mut row in outcome::rows(run) {
            let (role, evidence) = roles.of(&row.item);
            if matches!(role, Role::Lock | Role::Queue | Role::Noise)
                && (evidence == Evidence::Said || outcome::has_expired(&row.cells))
            {
                continue;
            }
            let mut hidden = Vec::new();
            for (column, value) in &mut row.cells {
                let is_ruled_out = roles.of_column(&row.item, column).is_some_and(|role| role != Role::Data);
                let comparison = self.columns.get(&(row.item.clone(), column.clone()));
                let comparison = if is_ruled_out { Some(&Comparison::Stamp) } else { comparison };
                if let Some(comparison) = comparison.filter(|it| value != NULL || **it == Comparison::Stamp) {
                    hidden.push((column.clone(), comparison, std::mem::replace(value, MASKED.to_owned())));
                }
            }
            row.cells.sort();
            if row.key.is_some_and(|key| !keyed.insert((row.item.clone(), key, row.cells.clone()))) {
                continue;
            }
            let part = outcome.entry(row.item.clone()).or_insert(Part { expires: true, ..Part::default() });
            for (column, comparison, value) in hidden.into_iter().filter(|_| row.count > 0) {
                let measure = match comparison {
                    // A time in the past may be the start of a service, which gets older from run to run.
                    Comparison::Time => seconds(&value).map(|value| {
                        let (low, high) =
                            (value - wall - length - step - ROUNDING, value - wall + step + ROUNDING);
                        Measure { value, low: low.max(0.0), high: high.max(0.0) }
                    }),
                    Comparison::Near(by) => {
                        value.parse().ok().map(|value| Measure { value, low: value - by, high: value + by })
                    }
                    Comparison::Linked(name) => {
                        symbols.entry((name, value)).or_default().push((
                            row.item.clone(),
                            column,
                            row.cells.clone(),
                        ));
                        continue;
                    }
                    Comparison::Masked | Comparison::Stamp => continue,
                };
                part.measures.entry(column).or_default().extend(measure);
            }
            part.expires &= row.expires;
            part.add(row.cells, row.count);
        }
        for (((item, column), _), mut rows) in symbols {
            let links = outcome.entry(item.clone()).or_default().links.entry(column.clone()).or_default();
            rows.sort();
            links.insert(links.partition_point(|it| *it < rows), rows);
        }
        outcome
    }
}

/// Whether a copy was killed. Its last write may or may not arrive, and that does not make its column noise.
fn is_killed(run: &History<'_>) -> bool {
    matches!(run.fault(), Some(InjectedFault::Kill | InjectedFault::Terminate))
}

/// The columns that a counter of the server fills.
fn generated<'a>(run: &History<'a>) -> impl Iterator<Item = Column> + use<'a> {
    run.changes.iter().flat_map(|it| it.generated.iter().map(|column| (changed_item(it), column.clone())))
}

/// The values that a run has brought into a column, apart from NULL.
pub fn new_values<'a>(part: &'a Part, column: &str) -> BTreeSet<&'a str> {
    let values = part.columns().remove(column).unwrap_or_default().into_iter();
    values.filter(|(value, count)| *count > 0 && *value != NULL).map(|(value, _)| value).collect()
}

/// The columns in which two outcomes differ, each with the new values of both.
fn changed_columns<'a>(
    one: &'a Outcome,
    other: &'a Outcome,
) -> impl Iterator<Item = (Column, [Vec<&'a str>; 2])> {
    differing(one, other).into_iter().flat_map(move |item| {
        let parts = [one, other].map(|it| part(it, &item));
        let [own, others] = parts.map(Part::columns);
        let names: BTreeSet<&str> =
            own.keys().chain(others.keys()).filter(|it| own.get(*it) != others.get(*it)).copied().collect();
        names.into_iter().map(move |name| {
            ((item.clone(), name.to_owned()), parts.map(|it| Vec::from_iter(new_values(it, name))))
        })
    })
}

/// Reads a time as seconds since 1970. A number counts seconds, or thousandths, millionths or billionths of them.
fn seconds(text: &str) -> Option<f64> {
    if let Ok(number) = text.parse::<f64>() {
        return [1.0, 1e3, 1e6, 1e9].into_iter().map(|unit| number / unit).find(|it| (1e9..4e9).contains(it));
    }
    let text = text.replacen('T', " ", 1);
    let zoned = DateTime::parse_from_str(&text, "%Y-%m-%d %H:%M:%S%.f%#z").map(|it| it.naive_utc());
    let time = zoned.or_else(|_| NaiveDateTime::parse_from_str(&text, "%Y-%m-%d %H:%M:%S%.f")).ok()?;
    Some(time.and_utc().timestamp_micros() as f64 / 1e6)
}

#[cfg(test)]
mod tests {
    #[test]
    fn times_are_read_in_their_usual_forms() {
        let forms =
            ["1800000000", "1800000000000", "2027-01-15 08:00:00+00", "2027-01-15T09:00:00.000+01:00"];
        for text in forms.into_iter().chain(["2027-01-15T08:00:00Z", "2027-01-15 08:00:00.0"]) {
            assert_eq!(super::seconds(text), Some(1.8e9), "{text}");
        }
        assert_eq!(["101", "2027-01-15", "paid"].map(super::seconds), [None; 3]);
    }
}
