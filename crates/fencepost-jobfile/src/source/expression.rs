//! Evaluates the arithmetic with which programs spell a duration, such as `2 * time.Minute` or `Duration.ofSeconds(30)`.
//!
//! Units are recognised by their names, so no language is known here. Any other name or function gives `None`.

use fencepost_model::Span;
use regex::Regex;
use std::sync::LazyLock;

/// The most characters of an expression. It also bounds the depth of the recursion.
const MOST_CHARACTERS: usize = 400;

/// Functions and methods that leave a value as it is, in the spelling of [`plain`].
const CONVERSIONS: [&str; 14] = [
    "int",
    "long",
    "float",
    "int32",
    "int64",
    "uint32",
    "uint64",
    "number",
    "duration",
    "parse",
    "parseduration",
    "ms",
    "tolong",
    "tojavaduration",
];
/// The beginnings of functions that make a duration from a number, as in `ofSeconds`.
const MAKERS: [&str; 4] = ["", "of", "from", "standard"];
/// The beginnings of methods that make a number from a duration, as in `toMillis`.
const COUNTERS: [&str; 7] = ["", "to", "get", "total", "as", "in", "inwhole"];

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Value {
    Number(f64),
    /// A duration in seconds.
    Time(f64),
    /// A constant such as `TimeUnit.MINUTES`, in seconds.
    Unit(f64),
    Text(String),
}

impl Value {
    /// The value as a configuration file would have it.
    pub fn into_text(self) -> String {
        match self {
            Value::Number(number) => number.to_string(),
            Value::Time(seconds) | Value::Unit(seconds) => format!("{}ns", (seconds * 1e9).round()),
            Value::Text(text) => text,
        }
    }

    fn combined(self, operator: &str, other: Value) -> Option<Value> {
        use Value::{Number, Time, Unit};
        Some(match (self, operator, other) {
            (Number(one), "*", Number(other)) => Number(one * other),
            (Number(one), "/", Number(other)) => Number(one / other),
            (Number(one), "+", Number(other)) => Number(one + other),
            (Number(one), "-", Number(other)) => Number(one - other),
            (Number(factor), "*", Time(time) | Unit(time))
            | (Time(time) | Unit(time), "*", Number(factor)) => Time(time * factor),
            (Time(time) | Unit(time), "/", Number(divisor)) => Time(time / divisor),
            (Time(one) | Unit(one), "/", Time(other) | Unit(other)) => Number(one / other),
            (Time(one) | Unit(one), "+", Time(other) | Unit(other)) => Time(one + other),
            (Time(one) | Unit(one), "-", Time(other) | Unit(other)) => Time(one - other),
            _ => return None,
        })
    }
}

/// Looks up a constant of the same file.
pub(super) type Constants<'a> = &'a dyn Fn(&str) -> Option<Value>;

/// Evaluates one expression, or the arguments `NUMBER, UNIT`.
pub(super) fn evaluate(text: &str, constants: Constants<'_>) -> Option<Value> {
    static TOKENS: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#""[^"]*"|'[^']*'|`[^`]*`|\d[\d_]*(?:\.\d+)?(?:e\d+)?\w*|\w+|::|->|\S"#)
            .expect("the pattern is valid")
    });
    if text.len() > MOST_CHARACTERS {
        return None;
    }
    let tokens = Vec::from_iter(TOKENS.find_iter(text).map(|it| it.as_str()));
    let mut parser = Parser { rest: &tokens, constants };
    let arguments = parser.arguments()?;
    parser.rest.is_empty().then(|| single_value(&arguments))?
}

struct Argument<'a> {
    name: Option<&'a str>,
    value: Value,
}

struct Parser<'a> {
    rest: &'a [&'a str],
    constants: Constants<'a>,
}

impl<'a> Parser<'a> {
    /// Takes the next token if it is one of these.
    fn take(&mut self, wanted: &[&str]) -> Option<&'a str> {
        self.take_if(|token| wanted.contains(&token))
    }

    fn take_if(&mut self, is_wanted: impl Fn(&str) -> bool) -> Option<&'a str> {
        let (first, rest) = self.rest.split_first().filter(|(first, _)| is_wanted(first))?;
        self.rest = rest;
        Some(first)
    }

    fn word(&mut self) -> Option<&'a str> {
        self.take_if(|token| token.starts_with(|it: char| it.is_alphabetic() || it == '_'))
    }

    fn arguments(&mut self) -> Option<Vec<Argument<'a>>> {
        let mut all = Vec::new();
        while !matches!(self.rest, [] | [")" | "}", ..]) && (all.is_empty() || self.take(&[","]).is_some()) {
            let mut name = None;
            if let [word, "=" | ":", rest @ ..] = self.rest {
                (name, self.rest) = (Some(*word), rest);
            }
            all.push(Argument { name, value: self.sum()? });
        }
        Some(all)
    }

    /// The arguments up to the closing bracket.
    fn rest_of_call(&mut self) -> Option<Vec<Argument<'a>>> {
        let arguments = self.arguments()?;
        self.take(&[")"]).map(|_| arguments)
    }

    fn sum(&mut self) -> Option<Value> {
        let mut value = self.product()?;
        while let Some(operator) = self.take(&["+", "-"]) {
            value = value.combined(operator, self.product()?)?;
        }
        Some(value)
    }

    fn product(&mut self) -> Option<Value> {
        let mut value = self.term()?;
        while let Some(operator) = self.take(&["*", "/"]) {
            value = value.combined(operator, self.term()?)?;
        }
        Some(value)
    }

    /// An operand with its methods. Scala leaves out the dot, as in `30 seconds`.
    fn term(&mut self) -> Option<Value> {
        let mut value = self.operand()?;
        loop {
            let has_dot = self.take(&["."]).is_some();
            let Some(method) = self.word() else { return (!has_dot).then_some(value) };
            if method == "as" {
                self.word()?;
                continue;
            }
            let arguments = if self.take(&["("]).is_some() { self.rest_of_call()? } else { Vec::new() };
            value = with_method(value, method, &arguments)?;
        }
    }

    fn operand(&mut self) -> Option<Value> {
        if self.take(&["("]).is_some() {
            return single_value(&self.rest_of_call()?);
        }
        if let Some(string) = self.take_if(|it| it.len() > 1 && it.starts_with(['"', '\'', '`'])) {
            return Some(Value::Text(string[1..string.len() - 1].to_owned()));
        }
        if let Some(literal) = self.take_if(|it| it.starts_with(|first: char| first.is_ascii_digit())) {
            return number(literal);
        }
        self.take(&["new", "const", ".", ":", "$", "@"]);
        self.named()
    }

    /// A constant or a call. The path ends at the first part that has a value, because methods may follow that.
    fn named(&mut self) -> Option<Value> {
        let (mut owner, mut name) = (None, self.word()?);
        loop {
            if self.take(&["("]).is_some() {
                let arguments = self.rest_of_call()?;
                return if reads_variable(owner, name) {
                    variable(&arguments)
                } else {
                    call(name, &arguments)
                };
            }
            // Kubernetes wraps a duration: `metav1.Duration{Duration: VALUE}`.
            if name == "Duration" && self.take(&["{"]).is_some() {
                let [Argument { value, .. }] = &self.arguments()?[..] else { return None };
                return self.take(&["}"]).map(|_| value.clone());
            }
            if let Some(value) = self.constant(owner, name) {
                return Some(value);
            }
            self.take(&[".", "::", "->"])?;
            (owner, name) = (Some(name), self.word()?);
        }
    }

    fn constant(&self, owner: Option<&str>, name: &str) -> Option<Value> {
        match owner.map(plain).as_deref() {
            None if ["true", "false"].contains(&&*plain(name)) => Some(Value::Text(plain(name))),
            None | Some("self" | "this" | "static") => (self.constants)(name),
            Some("time" | "timeunit" | "chronounit" | "durationunit") => unit(name, &[""]).map(Value::Unit),
            Some(_) => None,
        }
    }
}

/// The value of one argument, or of a number and its unit.
fn single_value(arguments: &[Argument<'_>]) -> Option<Value> {
    match arguments {
        [Argument { name: None, value }] => Some(value.clone()),
        [Argument { value: Value::Number(count), .. }, Argument { value: Value::Unit(unit), .. }] => {
            Some(Value::Time(count * unit))
        }
        _ => None,
    }
}

fn reads_variable(owner: Option<&str>, function: &str) -> bool {
    matches!((owner, function), (Some("environ"), "get") | (Some("ENV"), "fetch") | (_, "getenv"))
}

/// An environment variable with a default, as the placeholder that a configuration file would have.
fn variable(arguments: &[Argument<'_>]) -> Option<Value> {
    let [Argument { value: Value::Text(name), .. }, default] = arguments else { return None };
    Some(Value::Text(format!("${{{name}:{}}}", default.value.clone().into_text())))
}

fn call(function: &str, arguments: &[Argument<'_>]) -> Option<Value> {
    let is_conversion = CONVERSIONS.contains(&&*plain(function));
    if arguments.first()?.name.is_some() {
        let term = |argument: &Argument<'_>| match argument.value {
            Value::Number(count) => Some(count * unit(argument.name?, &[""])?),
            _ => None,
        };
        let makes_duration = is_conversion || ["timedelta", "relativedelta"].contains(&function);
        return arguments.iter().map(term).sum::<Option<f64>>().filter(|_| makes_duration).map(Value::Time);
    }
    match (single_value(arguments)?, unit(function, &MAKERS)) {
        (Value::Number(count), Some(unit)) => Some(Value::Time(count * unit)),
        (value, _) => (is_conversion || function == "of").then_some(value),
    }
}

fn with_method(value: Value, method: &str, arguments: &[Argument<'_>]) -> Option<Value> {
    match (value, arguments) {
        (value, []) if CONVERSIONS.contains(&&*plain(method)) && method != "ms" => Some(value),
        (Value::Number(count), []) => Some(Value::Time(count * unit(method, &[""])?)),
        (Value::Time(seconds), []) if ["to_i", "to_f"].contains(&method) => Some(Value::Number(seconds)),
        (Value::Time(seconds) | Value::Unit(seconds), []) => {
            Some(Value::Number(rounded(seconds / unit(method, &COUNTERS)?)))
        }
        (Value::Unit(from), [Argument { value: Value::Number(count), .. }]) => {
            Some(Value::Number(rounded(count * from / unit(method, &["to"])?)))
        }
        _ => None,
    }
}

/// Removes the error of a division by a fraction of a second.
fn rounded(count: f64) -> f64 {
    (count * 1e6).round() / 1e6
}

/// A literal such as `30_000L` or `30s`. The suffixes `m` and `d` are refused, because some languages mean a type by them.
fn number(literal: &str) -> Option<Value> {
    let literal = literal.replace('_', "").to_lowercase();
    let suffixed = |suffix: &str| literal.strip_suffix(suffix)?.parse::<f64>().ok();
    let of_type = ["", "l", "u", "ul", "f", "n", "u32", "u64", "i32", "i64"].into_iter().find_map(suffixed);
    let of_unit = || {
        let mut units = ["us", "ms", "s", "min", "h"].into_iter();
        units.find_map(|suffix| Some(suffixed(suffix)? * seconds_in(suffix)?))
    };
    of_type.map(Value::Number).or_else(|| of_unit().map(Value::Time))
}

/// The seconds in the unit that a name spells out after one of these beginnings.
fn unit(name: &str, beginnings: &[&str]) -> Option<f64> {
    let name = plain(name);
    let words = beginnings.iter().filter_map(|beginning| name.strip_prefix(beginning));
    words.filter(|word| word.len() >= 3 && word.chars().all(char::is_alphabetic)).find_map(seconds_in)
}

fn seconds_in(unit: &str) -> Option<f64> {
    format!("1{unit}").parse::<Span>().ok().map(|span| span.0 as f64 / 1e9)
}

/// A name in lower case, without underscores.
fn plain(name: &str) -> String {
    name.replace('_', "").to_lowercase()
}
