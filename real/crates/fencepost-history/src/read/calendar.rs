//! Parses dates and times of day, as the loggers of common languages write them.
//!
//! A time is found by its `13:00`. The words and numbers before it are its date, and a zone may follow.

use super::options::DateOrder;
use chrono::NaiveDate;

pub(super) const SECOND: i64 = 1_000_000_000;
pub(super) const DAY: i64 = 86_400 * SECOND;

const MONTHS: [&str; 12] = [
    "january",
    "february",
    "march",
    "april",
    "may",
    "june",
    "july",
    "august",
    "september",
    "october",
    "november",
    "december",
];

/// Abbreviations that mean one offset only, in hours. `CST`, `IST` and `BST` have several meanings.
const ZONES: [(&str, i64); 18] = [
    ("Z", 0),
    ("z", 0),
    ("UTC", 0),
    ("GMT", 0),
    ("WET", 0),
    ("WEST", 1),
    ("CET", 1),
    ("CEST", 2),
    ("EET", 2),
    ("EEST", 3),
    ("JST", 9),
    ("KST", 9),
    ("EST", -5),
    ("EDT", -4),
    ("MST", -7),
    ("MDT", -6),
    ("PST", -8),
    ("PDT", -7),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Date {
    Missing,
    /// The hour is missing too, as in the `mm:ss.0` of spreadsheets.
    NoHour,
    Known {
        year: Option<i32>,
        month: u32,
        day: u32,
    },
    /// A date such as 01/02/2025.
    Ambiguous {
        year: i32,
        first: u32,
        second: u32,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct CalendarTime {
    pub date: Date,
    /// Nanoseconds since midnight.
    pub time_of_day: i64,
    pub has_seconds: bool,
    /// Seconds ahead of UTC; `None` if the text names no zone that is certain.
    pub offset: Option<i64>,
}

impl Date {
    /// Decides an ambiguous date if `order` is given or a number is above 12.
    pub fn decided(self, order: Option<DateOrder>) -> Date {
        let Date::Ambiguous { year, first, second } = self else { return self };
        let shown = if first > 12 || first == second {
            Some(DateOrder::DayFirst)
        } else {
            (second > 12).then_some(DateOrder::MonthFirst)
        };
        match order.or(shown) {
            Some(DateOrder::DayFirst) => Date::Known { year: Some(year), month: second, day: first },
            Some(DateOrder::MonthFirst) => Date::Known { year: Some(year), month: first, day: second },
            None => self,
        }
    }

    /// The nanoseconds from 1970 to the start of the day; `None` if there is no such day. A date without a
    /// year is put into a leap year.
    pub fn midnight(self) -> Option<i64> {
        match self {
            Date::Missing | Date::NoHour => Some(0),
            Date::Known { year, month, day } => {
                let date = NaiveDate::from_ymd_opt(year.unwrap_or(2000), month, day)?;
                i64::from(date.to_epoch_days()).checked_mul(DAY)
            }
            Date::Ambiguous { .. } => None,
        }
    }
}

/// Parses a text that holds a time and nothing else.
pub(super) fn parse(text: &str) -> Option<CalendarTime> {
    if let Some(expanded) = expand_compact(text) {
        return find(&expanded).map(|(time, _)| time);
    }
    if let Some(time) = without_hour(text) {
        return Some(time);
    }
    let (time, rest) = find(text)?;
    // Java appends `[Europe/Paris]`, and Go `CET m=+0.1`.
    let is_remark =
        |word: &str| word.starts_with(['[', '(', 'm']) || word.bytes().all(|b| b.is_ascii_uppercase());
    let is_whole = time.offset.is_some() || rest.split_whitespace().next().is_none_or(is_remark);
    // Digits before the time that form no date must not be ignored.
    let has_lost_date = time.date == Date::Missing && time_start(text) != Some(0);
    (is_whole && !has_lost_date).then_some(time)
}

/// Parses `08:12.5`. Only seconds have a fraction, so these are minutes and seconds.
fn without_hour(text: &str) -> Option<CalendarTime> {
    let (minute, rest) = digits(text, 1..=2)?;
    let seconds = rest.strip_prefix(':').filter(|it| it.find(['.', ',']) == Some(2))?;
    let nanos = i64::try_from(super::number::scaled(&seconds.replace(',', "."))?).ok()?;
    let time_of_day = minute * 60 * SECOND + nanos;
    Some(CalendarTime { date: Date::NoHour, time_of_day, has_seconds: true, offset: None })
}

/// The first time in a text as it is written there, with its date and its zone.
pub(super) fn written(text: &str) -> Option<&str> {
    let ((time, rest), hour) = (find(text)?, time_start(text)?);
    let stamp = &text[..text.len() - rest.len()];
    let begins_word = |at: &usize| {
        stamp.is_char_boundary(*at) && !stamp[..*at].ends_with(|it: char| it.is_ascii_alphanumeric())
    };
    let mut starts = (hour.saturating_sub(40)..=hour).rev().filter(begins_word);
    let start = starts.find(|at| find(&stamp[*at..]).is_some_and(|(same, _)| same == time));
    Some(&stamp[start.unwrap_or(hour)..])
}

/// Finds the first time in a text. Returns it and the text after it.
pub(super) fn find(text: &str) -> Option<(CalendarTime, &str)> {
    let (before, rest) = text.split_at(time_start(text)?);
    let (mut hour, rest) = digits(rest, 1..=2)?;
    let (minute, rest) = digits(rest.strip_prefix(':')?, 2..=2)?;
    let seconds = rest.strip_prefix(':').and_then(|rest| digits(rest, 2..=2));
    let (second, mut rest) = seconds.unwrap_or((0, rest));
    let mut nanos = 0;
    if let Some(fraction) = rest.strip_prefix(['.', ',', ':']).filter(|_| seconds.is_some()) {
        let length = fraction.bytes().take_while(u8::is_ascii_digit).count();
        nanos = fraction.bytes().take(length).chain([b'0'; 9]).take(9).fold(0, push_digit);
        rest = if length > 0 { &fraction[length..] } else { rest };
    }
    if let (half @ ("AM" | "PM" | "am" | "pm"), after) = word(rest.trim_start()) {
        (hour, rest) = (hour % 12 + if half.starts_with(['P', 'p']) { 12 } else { 0 }, after);
    }
    let mut offset = None;
    if let Some((seconds, after)) = zone(rest.strip_prefix(' ').unwrap_or(rest)) {
        (offset, rest) = (Some(seconds), after);
    }
    let mut date = date(before);
    // `Thu Nov 20 13:00:00 UTC 2025` has its year at the end.
    if let Date::Known { year: year @ None, .. } = &mut date
        && let Some((number @ 1970..2200, after)) = digits(
            rest.trim_start_matches(|letter: char| letter == ' ' || letter.is_ascii_uppercase()),
            4..=4,
        )
    {
        (*year, rest) = (Some(number as i32), after);
    }
    let time_of_day = ((hour * 60 + minute) * 60 + second) * SECOND + nanos;
    let time = CalendarTime { date, time_of_day, has_seconds: seconds.is_some(), offset };
    (hour < 24 && minute < 60 && second <= 60).then_some((time, rest))
}

/// The position of the hour in the first `H:MM` or `HH:MM` that is not part of a longer number.
fn time_start(text: &str) -> Option<usize> {
    text.match_indices(':').find_map(|(colon, _)| {
        let length = text[..colon].bytes().rev().take(3).take_while(u8::is_ascii_digit).count();
        let has_minutes = digits(&text[colon + 1..], 2..=2).is_some();
        (matches!(length, 1 | 2) && has_minutes).then(|| colon - length)
    })
}

/// Rewrites `20251120T130000Z` with separators; `None` for any other text.
fn expand_compact(text: &str) -> Option<String> {
    let (date, rest) = digits(text, 8..=8)?;
    let (time, rest) = digits(rest.strip_prefix('T')?, 6..=6)?;
    Some(format!("{date} {}:{:02}:{:02}{rest}", time / 10_000, time / 100 % 100, time % 100))
}

/// Reads the date at the end of a text.
fn date(text: &str) -> Date {
    if let Some(date) = iso_date(text) {
        return date;
    }
    let text = text.trim_end_matches([' ', '\t', 'T', 't', '_', ':', ',', '-', '@', ';']);
    let mut parts =
        text.rsplit(|letter: char| !letter.is_ascii_alphanumeric()).filter(|part| !part.is_empty());
    let [third, second, first] = [(); 3].map(|()| parts.next().unwrap_or_default());
    let number =
        |part: &str, lengths| digits(part, lengths).filter(|(_, rest)| rest.is_empty()).map(|it| it.0 as u32);
    let [a, b, c] = [first, second, third].map(|part| number(part, 1..=2));
    let year = |part| number(part, 4..=4).map(|year| year as i32);
    let month = |part: &str| {
        let is_named = |name: &&str| name.get(..part.len()).is_some_and(|it| it.eq_ignore_ascii_case(part));
        MONTHS.iter().position(is_named).filter(|_| part.len() >= 3).map(|index| index as u32 + 1)
    };
    let known =
        |year, month: Option<u32>, day: Option<u32>| Some(Date::Known { year, month: month?, day: day? });
    let separator = text.bytes().rev().find(|byte| !byte.is_ascii_alphanumeric());
    let short_year = c.filter(|_| a.is_some() && matches!(separator, Some(b'/' | b'.' | b'-')));
    let date = match (year(first), year(third).or(short_year.map(|year| 2000 + year as i32))) {
        (Some(year), _) if c.is_some() => known(Some(year), b.or_else(|| month(second)), c),
        (_, Some(year)) if month(second).is_some() => known(Some(year), month(second), a),
        (_, Some(year)) if month(first).is_some() => known(Some(year), month(first), b),
        (_, Some(year)) if separator == Some(b'.') => known(Some(year), b, a),
        // Nothing says where the year is in 25-11-20.
        (_, Some(_)) if separator == Some(b'-') && third.len() == 2 => None,
        (_, Some(year)) => a.zip(b).map(|(first, second)| Date::Ambiguous { year, first, second }),
        _ => known(None, month(second), c).or_else(|| known(None, month(third), b)),
    };
    // The log lines of Kubernetes begin with a level, the month and the day: `I1120`.
    let digits = third.strip_prefix(['I', 'W', 'E', 'F']).unwrap_or(third);
    let compact = number(digits, 8..=8).or(number(digits, 4..=4).filter(|_| digits != third));
    let split =
        |n: u32| known((n > 9_999).then_some((n / 10_000) as i32), Some(n / 100 % 100), Some(n % 100));
    date.or_else(|| split(compact?)).unwrap_or(Date::Missing)
}

/// Reads the usual `2025-11-20T` at the end of a text, which is faster than trying every form.
fn iso_date(text: &str) -> Option<Date> {
    let text = text.strip_suffix(['T', ' '])?;
    let (before, date) = text.split_at_checked(text.len().checked_sub(10)?)?;
    let (year, rest) = digits(date, 4..=4).filter(|_| !before.ends_with(char::is_alphanumeric))?;
    let (month, rest) = digits(rest.strip_prefix('-')?, 2..=2)?;
    let (day, _) = digits(rest.strip_prefix('-')?, 2..=2)?;
    Some(Date::Known { year: Some(year as i32), month: month as u32, day: day as u32 })
}

/// Reads a zone at the start of a text. Returns its seconds ahead of UTC, and the text after it.
pub(super) fn zone(text: &str) -> Option<(i64, &str)> {
    let (name, rest) = word(text);
    let named = ZONES.iter().find(|(known, _)| *known == name).map(|(_, hours)| (hours * 3600, rest));
    let offset = || {
        let unsigned = rest.strip_prefix(['+', '-']).filter(|_| matches!(name, "" | "UTC" | "GMT"))?;
        let (hours, minutes, after) = match digits(unsigned, 4..=4) {
            Some((both, after)) => (both / 100, both % 100, after),
            None => {
                let (hours, after) = digits(unsigned, 1..=2)?;
                let minutes = after.strip_prefix(':').and_then(|after| digits(after, 2..=2));
                minutes.map_or((hours, 0, after), |(minutes, after)| (hours, minutes, after))
            }
        };
        let sign = if rest.starts_with('-') { -60 } else { 60 };
        (hours <= 14 && minutes < 60).then_some((sign * (hours * 60 + minutes), after))
    };
    offset().or(named)
}

fn word(text: &str) -> (&str, &str) {
    text.split_at(text.bytes().take_while(u8::is_ascii_alphabetic).count())
}

/// Reads all digits at the start of a text, if their number is within `lengths`.
fn digits(text: &str, lengths: std::ops::RangeInclusive<usize>) -> Option<(i64, &str)> {
    let length = text.bytes().take(10).take_while(u8::is_ascii_digit).count();
    lengths.contains(&length).then(|| (text.bytes().take(length).fold(0, push_digit), &text[length..]))
}

fn push_digit(number: i64, digit: u8) -> i64 {
    number * 10 + i64::from(digit - b'0')
}
