//! Turns the times of a history into nanoseconds, and infers their unit.
//!
//! A number is a date if it lies between 2001 and 2100 in some unit since 1970. But nanoseconds since a
//! machine's start can have the same size. So the unit is certain only if a call would otherwise be faster
//! than any network.

use super::ReadError;
use super::calendar::{self, CalendarTime, DAY, Date, SECOND};
use super::notes::{Notes, shortened};
use super::number::{self, SCALE};
use super::options::{EventOrder, ReadOptions, TimeUnit};
use std::ops::Range;

/// The years from 2001 to 2100, in nanoseconds since 1970.
const DATES: Range<i128> = 1_000_000_000 * SCALE..4_102_444_800 * SCALE;
/// No call over a network is faster than this many nanoseconds.
const FASTEST_CALL: i128 = 30_000;
/// The longest time between the first events of a history whose times are dates.
const LONGEST_SAMPLE: i128 = 3_650 * DAY as i128;
/// The years from 2001 to 2100 in a spreadsheet's days, and its day for 1 January 1970.
const SHEET_DATES: Range<i128> = 36_892 * SCALE..73_051 * SCALE;
const SHEET_EPOCH: i128 = 25_569 * SCALE;
/// All time zones differ by multiples of this many nanoseconds.
const ZONE_STEP: i128 = 15 * 60 * SECOND as i128;
const UNIT_HELP: &str = "say which with --time-unit s, ms, us, ns or days";

/// A time as a line gives it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RawTime {
    /// A number times [`SCALE`], with its unit if the line names one.
    Number(i128, Option<TimeUnit>),
    Calendar(CalendarTime),
}

impl RawTime {
    pub fn parse(text: &str, unit: Option<TimeUnit>) -> Option<RawTime> {
        let text = text.trim();
        if let Some(number) = number::scaled(text) {
            return Some(RawTime::Number(number, unit));
        }
        calendar::parse(text).map(RawTime::Calendar).or_else(|| {
            let (number, unit) = text.split_at(text.trim_end_matches(char::is_alphabetic).len());
            Some(RawTime::Number(number::scaled(number.trim_end())?, Some(TimeUnit::named(unit.as_bytes())?)))
        })
    }

    /// Finds the time stamp that a logger put before a record.
    pub fn in_prefix(prefix: &str) -> Option<RawTime> {
        let stamp = calendar::find(prefix).filter(|(time, _)| time.has_seconds || time.date != Date::Missing);
        stamp.map(|(time, _)| RawTime::Calendar(time)).or_else(|| words(prefix).find_map(RawTime::date))
    }

    /// The part of a text that gives this time.
    pub fn written(self, text: &str) -> &str {
        let part = match self {
            RawTime::Calendar(time) if time.date != Date::NoHour => calendar::written(text),
            _ => words(text).find(|word| RawTime::parse(word, None) == Some(self)),
        };
        part.unwrap_or(text)
    }

    /// Parses a text only if it looks like a date with a time.
    pub fn date(text: &str) -> Option<RawTime> {
        RawTime::parse(text, None).filter(RawTime::is_date)
    }

    pub fn is_date(&self) -> bool {
        match self {
            RawTime::Number(number, _) => date_unit(*number).is_some(),
            RawTime::Calendar(time) => !matches!(time.date, Date::Missing | Date::NoHour),
        }
    }
}

fn words(prefix: &str) -> impl Iterator<Item = &str> {
    prefix
        .split([' ', '\t', '[', ']', '|'])
        .map(|word| word.trim_end_matches([':', ',']))
        .filter(|it| !it.is_empty())
}

pub(super) fn no_time(line: u64, text: &str) -> ReadError {
    let help =
        "a time is a number, or looks like 2025-11-20T13:00:00.004Z; --field t=NAME names another field";
    ReadError::new(line, format!("`{}` is not a time", shortened(text)), help)
}

/// The unit in which a number is a date.
fn date_unit(number: i128) -> Option<TimeUnit> {
    let mut factors = TimeUnit::ALL.into_iter().zip([SCALE, 1_000_000, 1_000, 1]);
    factors.find(|(_, it)| (DATES.start * it..DATES.end * it).contains(&number)).map(|(unit, _)| unit)
}

fn nanos(number: i128, unit: TimeUnit) -> i128 {
    match unit {
        // Spreadsheets keep no more than milliseconds.
        TimeUnit::Days => {
            ((number - SHEET_EPOCH) * i128::from(DAY / SECOND) + 500_000) / 1_000_000 * 1_000_000
        }
        _ => number / i128::from(SECOND / unit.facts().0),
    }
}

/// The origin of a time. Times of different kinds cannot be compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum TimeKind {
    Instant,
    Counter,
    NoZone,
    NoYear,
    NoDate,
    NoHour,
}

impl TimeKind {
    fn description(self) -> &'static str {
        match self {
            TimeKind::Instant => "is a point in world time",
            TimeKind::Counter => "counts from an unknown start",
            TimeKind::NoZone => "has no zone",
            TimeKind::NoYear => "has no year",
            TimeKind::NoDate => "has no date",
            TimeKind::NoHour => "has no hour",
        }
    }
}

/// The first numbers of a file, which show their unit.
#[derive(Default)]
pub(super) struct Sample {
    pub line: u64,
    pub numbers: Vec<i128>,
    /// The differences between the start and the end of calls.
    pub calls: Vec<i128>,
    /// Whether the file's format says that times are nanoseconds.
    pub declares_nanoseconds: bool,
    /// Whether the file is a table, which a spreadsheet may have written.
    pub is_table: bool,
}

pub(super) struct Clock {
    options: ReadOptions,
    /// The unit of this file's numbers; `None` if each is a date in the unit that its size shows.
    unit: Option<TimeUnit>,
    last: Option<(TimeKind, i64)>,
    /// The last way of reading a time that the user was told about.
    noted: Option<(TimeKind, Option<TimeUnit>)>,
}

impl Clock {
    pub fn new(options: &ReadOptions) -> Clock {
        Clock { options: options.clone(), unit: options.time_unit, last: None, noted: None }
    }

    /// Whether times of different machines can be compared without knowing more about them.
    pub fn is_absolute(&self) -> bool {
        self.last.is_some_and(|(kind, _)| kind == TimeKind::Instant)
    }

    /// Whether times are those of a wall clock in an unknown zone.
    pub fn is_local(&self) -> bool {
        self.last
            .is_some_and(|(kind, _)| matches!(kind, TimeKind::NoZone | TimeKind::NoYear | TimeKind::NoDate))
    }

    /// Decides the unit of a file's numbers.
    pub fn calibrate(&mut self, sample: &Sample, notes: &mut Notes) {
        let numbers = &sample.numbers;
        if self.options.time_unit.is_some() || numbers.is_empty() {
            return;
        }
        let units: Vec<TimeUnit> = numbers.iter().filter_map(|number| date_unit(*number)).collect();
        let dates = || numbers.iter().filter_map(|number| Some(nanos(*number, date_unit(*number)?)));
        let needed = if sample.declares_nanoseconds { numbers.len() } else { numbers.len().div_ceil(2) };
        let span = dates().max().unwrap_or(0) - dates().min().unwrap_or(0);
        let may_be_dates = units.len() >= needed && span <= LONGEST_SAMPLE;
        let has_fractions = numbers.iter().any(|number| number % SCALE != 0);
        let shortest =
            |steps: &mut dyn Iterator<Item = i128>| steps.map(i128::abs).filter(|it| *it > 0).min();
        let fastest = shortest(&mut sample.calls.iter().copied())
            .or_else(|| shortest(&mut numbers.windows(2).map(|pair| pair[1] - pair[0])));
        let is_too_fast =
            fastest.map_or(may_be_dates && !sample.declares_nanoseconds, |it| it < FASTEST_CALL * SCALE);
        let is_certain =
            is_too_fast || has_fractions || self.is_absolute() || units.contains(&TimeUnit::Nanoseconds);
        if may_be_dates && (is_certain || units.iter().any(|unit| *unit != units[0])) {
            self.unit = None;
            return;
        }
        if sample.is_table && has_fractions && numbers.iter().all(|number| SHEET_DATES.contains(number)) {
            self.unit = Some(TimeUnit::Days);
            notes.add(None, "times are a spreadsheet's days since 1900 (--time-unit changes it)");
            if fastest.is_none_or(|as_seconds| as_seconds >= FASTEST_CALL) {
                notes.doubt_unit(sample.line, UNIT_HELP);
            }
            return;
        }
        let are_seconds = has_fractions && numbers.iter().all(|number| number.abs() < DATES.start);
        let unit = if are_seconds { TimeUnit::Seconds } else { TimeUnit::Nanoseconds };
        self.unit = Some(unit);
        if has_fractions || !sample.declares_nanoseconds && (may_be_dates || is_too_fast) {
            let name = unit.facts().1;
            notes
                .add(None, format!("the unit of the times is not certain: {name} are assumed (--time-unit)"));
            notes.doubt_unit(sample.line, UNIT_HELP);
        } else if may_be_dates || is_too_fast {
            notes.add(None, "times are nanoseconds, as the format says (--time-unit changes it)");
        }
    }

    /// Converts the time of the next line.
    pub fn read(&mut self, line: u64, time: RawTime, notes: &mut Notes) -> Result<i64, ReadError> {
        let (at, kind, inferred) = match time {
            RawTime::Calendar(time) => self.calendar(line, time).map(|(at, kind)| (at, kind, None))?,
            RawTime::Number(number, named) => {
                let stated = self.options.time_unit.or(named).or(self.unit);
                let message = "its time is not a date in any unit, unlike the other times";
                let unit = stated.or_else(|| date_unit(number));
                let unit =
                    unit.ok_or_else(|| ReadError::new(line, message, "correct the line, or --skip it"))?;
                let (at, kind) = match (nanos(number, unit), unit, self.options.time_zone) {
                    (at, TimeUnit::Days, None) => (at, TimeKind::NoZone),
                    (at, TimeUnit::Days, Some(zone)) => (at - i128::from(zone.0) * SCALE, TimeKind::Instant),
                    (at, ..) if DATES.contains(&at) => (at, TimeKind::Instant),
                    (at, ..) => (at, TimeKind::Counter),
                };
                (at, kind, Some(unit).filter(|unit| stated.is_none() && *unit != TimeUnit::Nanoseconds))
            }
        };
        let at = i64::try_from(at)
            .map_err(|_| ReadError::new(line, "its time is too large for its unit", UNIT_HELP))?;
        if self.options.order != Some(EventOrder::Lines) {
            self.compare(line, kind, at)?;
        }
        self.last = Some((kind, at));
        if self.noted.replace((kind, inferred)) != Some((kind, inferred)) {
            match (kind, inferred) {
                (_, Some(unit)) => notes.add(None, format!("times are {} since 1970", unit.facts().1)),
                (TimeKind::NoZone, _) => notes.add(None, "times have no zone: one zone is assumed for all"),
                (TimeKind::NoYear, _) => notes.add(None, "times have no year: one year is assumed for all"),
                (TimeKind::NoDate, _) => notes.add(None, "times have no date: one day is assumed for all"),
                (TimeKind::NoHour, _) => {
                    notes.add(None, "times are minutes and seconds: one hour is assumed for all")
                }
                _ => {}
            }
        }
        Ok(at)
    }

    /// The nanoseconds from the last line, which has the time `now`, to a time that it names; 0 if that has passed.
    pub fn wait_until(
        &self,
        line: u64,
        now: Option<i64>,
        until: RawTime,
        notes: &mut Notes,
    ) -> Result<i64, ReadError> {
        let Some((now, (own_kind, _))) = now.zip(self.last).filter(|it| it.1.0 != TimeKind::Counter) else {
            let message = "it announces a release for a time of day, but has no time of day itself";
            notes.doubt(ReadError::new(line, message, "give each line its date and time"));
            return Ok(0);
        };
        let (at, kind) = match until {
            RawTime::Calendar(time) => self.calendar(line, time)?,
            RawTime::Number(number, _) => {
                (date_unit(number).map_or(0, |it| nanos(number, it)), TimeKind::Instant)
            }
        };
        let (mut wait, second) = (at - i128::from(now), i128::from(SECOND));
        if kind != own_kind {
            notes.add(
                None,
                "the zone is unknown, so an announced release is taken to be within 15 minutes (--time-zone)",
            );
            wait = (wait + second).rem_euclid(ZONE_STEP) - second;
        }
        Ok(i64::try_from(wait.max(0)).unwrap_or(i64::MAX))
    }

    fn calendar(&self, line: u64, time: CalendarTime) -> Result<(i128, TimeKind), ReadError> {
        let offset = time.offset.or(self.options.time_zone.map(|zone| zone.0));
        let date = time.date.decided(self.options.date_order);
        let kind = match date {
            Date::Missing => TimeKind::NoDate,
            Date::NoHour => TimeKind::NoHour,
            Date::Known { year: None, .. } => TimeKind::NoYear,
            Date::Known { .. } if offset.is_none() => TimeKind::NoZone,
            Date::Known { .. } => TimeKind::Instant,
            Date::Ambiguous { first, second, .. } => {
                let message = format!("in its date, either {first} or {second} may be the month");
                return Err(ReadError::new(line, message, "say which with --date-order dmy or mdy"));
            }
        };
        let midnight = date.midnight().ok_or_else(|| {
            ReadError::new(
                line,
                "its date is not a day between 1678 and 2261",
                "correct the line, or --skip it",
            )
        })?;
        Ok((i128::from(midnight) + i128::from(time.time_of_day - offset.unwrap_or(0) * SECOND), kind))
    }

    /// Fails if a time cannot be compared with the one before it.
    fn compare(&self, line: u64, kind: TimeKind, at: i64) -> Result<(), ReadError> {
        let Some((last_kind, last)) = self.last else { return Ok(()) };
        if kind != last_kind {
            let help = match [kind, last_kind] {
                [TimeKind::NoZone, TimeKind::Instant] | [TimeKind::Instant, TimeKind::NoZone] => {
                    "name the missing zone with --time-zone, such as UTC or +01:00"
                }
                kinds if kinds.contains(&TimeKind::Counter) => {
                    "give all times in one form, or add --time-unit"
                }
                _ => "give all times with their date",
            };
            let message =
                format!("its time {}, but an earlier one {}", kind.description(), last_kind.description());
            return Err(ReadError::new(line, message, help));
        }
        let is_open = match kind {
            TimeKind::NoHour => at < last,
            TimeKind::NoDate => (at - last).abs() > DAY / 2,
            TimeKind::NoYear => (at - last).abs() > 183 * DAY,
            _ => false,
        };
        if is_open {
            let message = format!("its time {}, and may be before or after the last one", kind.description());
            return Err(ReadError::new(
                line,
                message,
                "give all times with their date, or add --order lines",
            ));
        }
        Ok(())
    }
}
