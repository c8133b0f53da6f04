//! Short texts that all reports of `fencepost try` share.

use super::facts::{Ending, Tried};
use super::faults::{FaultType, InjectedFault};
use fencepost_model::{Instant, Span};

/// The most names that a sentence lists.
const MAX_NAMED: usize = 6;
pub const MAX_SENTENCE_CHARS: usize = 600;

/// The name of a copy, such as `w1` for copy 0.
pub fn copy_name(copy: usize) -> String {
    format!("w{}", copy + 1)
}

/// A time as text for people, such as `31 s`, `29.52 s` or `200 ms`.
pub fn time(time: Span) -> String {
    let millis = (time.0 + 500_000) / 1_000_000;
    if millis < 1000 {
        return format!("{millis} ms");
    }
    format!("{} s", time.in_seconds().trim_end_matches(['s', '0']).trim_end_matches('.'))
}

/// Writes a time of up to days with three or four digits.
pub fn long_time(span: Span) -> String {
    let rounded = |unit: u64| (span.as_millis() + unit / 2) / unit;
    match rounded(1000) {
        _ if span < Span::from_secs(1) => time(span),
        0..100 => time(Span::from_millis(rounded(10) * 10)),
        seconds @ 100..600 => format!("{seconds} s"),
        600..10_800 => format!("{} minutes", rounded(60_000)),
        _ => format!("{} hours", rounded(3_600_000)),
    }
}

pub fn seconds(at: Instant) -> String {
    at.in_seconds().trim_end_matches('s').to_owned()
}

/// Cuts a text to this many characters, and replaces control characters, which a terminal would obey.
pub fn shorten(text: &str, longest: usize) -> String {
    let plain = text.chars().map(|letter| if letter.is_control() { ' ' } else { letter });
    if text.chars().count() <= longest {
        plain.collect()
    } else {
        plain.take(longest - 1).chain(['…']).collect()
    }
}

/// Joins items as in `a, b and c`.
pub fn list(items: impl IntoIterator<Item = String>) -> String {
    let mut items: Vec<String> = items.into_iter().collect();
    let last = items.pop().unwrap_or_default();
    if items.is_empty() { last } else { format!("{} and {last}", items.join(", ")) }
}

/// Lists the first few names.
pub fn some_of(names: impl IntoIterator<Item = String>) -> String {
    let mut names: Vec<String> = names.into_iter().collect();
    if names.len() > MAX_NAMED {
        let more = names.split_off(MAX_NAMED - 1).len();
        names.push(format!("{more} more"));
    }
    list(names)
}

impl Ending {
    /// The answer without its body, such as `200` or `exit 1`.
    pub fn label(self) -> String {
        match self {
            Ending::Status(status) => status.to_string(),
            Ending::Code(code) => format!("exit {code}"),
            Ending::Signal(signal) => format!("signal {signal}"),
            Ending::Dropped | Ending::Never => "no answer".to_owned(),
        }
    }

    /// The end of an attempt, such as `answers 200`. With `is_past`, such as `answered 200`.
    pub fn words(self, is_past: bool) -> String {
        let verb = |present, past| if is_past { past } else { present };
        match self {
            Ending::Status(status) => format!("{} {status}", verb("answers", "answered")),
            Ending::Code(code) => format!("{} with code {code}", verb("ends", "ended")),
            Ending::Signal(signal) => format!("{} ended by signal {signal}", verb("is", "was")),
            Ending::Dropped => format!("{} the connection without an answer", verb("closes", "closed")),
            Ending::Never => format!("never {}", verb("answers", "answered")),
        }
    }
}

impl InjectedFault {
    /// Says what happens to the copy or the server that the fault affects.
    pub fn words(self) -> String {
        match self {
            InjectedFault::Pause(length) => format!("is paused for {}", time(length)),
            InjectedFault::SlowWork(length) => format!("works {} longer than usual", time(length)),
            InjectedFault::Cut => "loses its connection".to_owned(),
            InjectedFault::Kill => "is killed".to_owned(),
            InjectedFault::Terminate => "gets SIGTERM".to_owned(),
            InjectedFault::SetClock(by) | InjectedFault::SetStoreClock(by) => {
                let direction = if by < 0 { "back" } else { "forward" };
                format!("has its clock set {direction} by {}", time(self.clock_step()))
            }
            InjectedFault::Error => "answers with an error".to_owned(),
            InjectedFault::Refuse(length) => format!("refuses connections for {}", time(length)),
            InjectedFault::Silence(length) => {
                format!("cannot reach the lock's server for {}, and gets no error", time(length))
            }
            InjectedFault::Restart { keeps_data: true } => "restarts with its data".to_owned(),
            InjectedFault::Restart { keeps_data: false } => "restarts without its data".to_owned(),
            InjectedFault::Failover => "loses touch with its replica".to_owned(),
        }
    }

    /// The fault as a noun, such as `a pause of 31 s`.
    pub fn noun(self) -> String {
        match self {
            InjectedFault::Cut => "a lost connection".to_owned(),
            InjectedFault::Kill => "a killed copy".to_owned(),
            InjectedFault::Terminate => "a SIGTERM".to_owned(),
            InjectedFault::Failover => "a failover".to_owned(),
            InjectedFault::Pause(length) => format!("a pause of {}", time(length)),
            InjectedFault::SlowWork(length) => {
                format!("a pause of {}, or work that takes that much longer", time(length))
            }
            InjectedFault::Refuse(length) => format!("an outage of {}", time(length)),
            InjectedFault::Silence(length) => {
                format!("a connection to the lock's server that is silent for {}", time(length))
            }
            _ if self.affects_server() => format!("a server that {}", self.words()),
            _ => format!("a copy that {}", self.words()),
        }
    }
}

/// A number of runs of one kind, such as `2 killed copies`.
pub fn runs_of(kind: Tried, count: usize) -> String {
    let word = match kind {
        Tried::Order => "order",
        Tried::Deployment => "deployment",
        Tried::Kill => "kill",
        Tried::Delay => "delay",
        Tried::Fault(FaultType::Pause) => "pause",
        Tried::Fault(FaultType::Cut) => "lost connection",
        Tried::Fault(FaultType::SlowWork) => "slow step",
        Tried::Fault(FaultType::Restart) => "server restart",
        Tried::Fault(FaultType::Failover) => "failover",
        Tried::Fault(FaultType::Kill) => "killed copy",
        Tried::Fault(FaultType::Terminate) => "SIGTERM",
        Tried::Fault(FaultType::Error) => "error reply",
        Tried::Fault(FaultType::Refuse) => "outage",
        Tried::Fault(FaultType::Silence) => "silent connection",
        Tried::Fault(FaultType::Clock) => "clock step",
    };
    match word.strip_suffix('y').filter(|stem| !stem.ends_with('a')) {
        _ if count == 1 => format!("1 {word}"),
        Some(stem) => format!("{count} {stem}ies"),
        None => format!("{count} {word}s"),
    }
}

/// Says that a search ended before all its runs were done. `rest` is the real time that they would take.
pub fn unfinished(done: usize, planned: usize, is_broken: bool, rest: Option<Span>) -> String {
    let damage = if is_broken { "only" } else { "no damage in" };
    let rest = rest.map(|rest| match rest.as_millis().div_ceil(1000) {
        seconds @ ..120 => format!("; the rest takes about {seconds} s more"),
        seconds => format!("; the rest takes about {} minutes more", seconds.div_ceil(60)),
    });
    let tried = if is_broken { " were tried" } else { "" };
    format!(
        "{damage} {done} of {planned} runs{tried}{}; `--for TIME` sets the limit",
        rest.unwrap_or_default()
    )
}
