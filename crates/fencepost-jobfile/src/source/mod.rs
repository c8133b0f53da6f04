//! Reads one value from source code in any language. Nothing is executed, and no other text of the file leaves this module.

mod code;
mod expression;

use super::reference::{Problem, Selector};
use code::Code;
use expression::{Value, evaluate};
use fencepost_model::Span;
use regex::Regex;
use std::cell::Cell;
use std::path::Path;

/// The most constants that one value may be computed from. It also ends circles.
const MOST_CONSTANTS: usize = 32;
/// The most places at which a name or a pattern may match.
const MOST_MATCHES: usize = 200;

/// The beginnings with which code names a variable or a field of its own.
const OWN: [&str; 6] = ["", "$", "@", "self.", "this.", "$this->"];

pub(super) struct SourceValue {
    pub text: String,
    pub line: usize,
}

/// An expression that a name or a pattern selects.
struct Match<'a> {
    /// Its position in the code.
    start: usize,
    /// `None` if the name is changed in place, as with `*=`.
    expression: Option<&'a str>,
}

/// Returns `None` if nothing matches. Fails unless all matches have the same value.
pub(super) fn read(path: &Path, text: &str, selector: Selector<'_>) -> Result<Option<SourceValue>, Problem> {
    let code = Code::of(path, text);
    let matches = match selector {
        Selector::Key(name) => assignments(&code, name),
        Selector::Pattern(pattern) => groups(&code, pattern)?,
    };
    if matches.len() > MOST_MATCHES {
        return Err(Problem::new(format!("matches over {MOST_MATCHES} times"), "write a narrower `pattern`"));
    }
    let mut first: Option<SourceValue> = None;
    for Match { start, expression } in matches {
        let line = code.line_at(start);
        // A group may also lie within a string, as in `interval '(\d+ seconds)'`.
        let is_time = |it: &&str| matches!(selector, Selector::Pattern(_)) && it.parse::<Span>().is_ok();
        let value = expression.and_then(|it| Constants::of(&code).evaluate(it)).map(Value::into_text);
        let text = value.or(expression.filter(is_time).map(str::to_owned)).ok_or_else(|| unknown(line))?;
        match &first {
            Some(first) if !is_same(&first.text, &text) => {
                let why = format!("has different values in the lines {} and {line}", first.line);
                return Err(Problem::new(
                    why,
                    "choose one with `pattern`, or give the value a name of its own",
                ));
            }
            Some(_) => {}
            None => {
                // A value that is only the name of a constant changes in the line of that constant.
                let constant = expression.filter(|it| it.chars().all(|it| it.is_alphanumeric() || it == '_'));
                let definition = constant.and_then(|name| definitions(&code, name).next());
                first =
                    Some(SourceValue { text, line: definition.map_or(line, |it| code.line_at(it.start)) });
            }
        }
    }
    Ok(first)
}

fn unknown(line: usize) -> Problem {
    let help = "fencepost reads arithmetic on numbers, on units such as `time.Second` or `Duration.ofSeconds`, and on \
                constants of the same file; `pattern` can select a part of a line";
    Problem::new(format!("has an unknown unit, name or function in line {line}"), help)
}

fn is_same(one: &str, other: &str) -> bool {
    one == other || one.parse::<Span>().is_ok_and(|one| other.parse::<Span>().is_ok_and(|other| one == other))
}

/// The values that a name gets as a constant, a field, a named argument, or a function with one argument.
fn assignments<'a>(code: &'a Code, name: &str) -> Vec<Match<'a>> {
    const OPERATOR: &str = r"(?<comparison>==|::)|(?<change>[-+*/|?&]+=)|=>|(?:[ :][^=\n,;(){}]*)?=|:|\(";
    let boundary = if name.starts_with(|it: char| it.is_alphanumeric() || it == '_') { r"\b" } else { "" };
    let pattern = format!(r#"{boundary}(?<name>{})\b["']?\]?(?:{OPERATOR})"#, regex::escape(name));
    let Ok(pattern) = Regex::new(&pattern) else { return Vec::new() };
    let assignment = |parts: regex::Captures<'_>| {
        let (whole, named) = (parts.get(0)?, parts.name("name")?);
        let is_in_text = code.string_at(named.start()).is_some_and(|string| string.len() > named.len() + 2);
        let is_comparison = parts.name("comparison").is_some() || code.text[whole.end()..].starts_with('=');
        let ends = if whole.as_str().ends_with('(') { "" } else { ",;\n" };
        let expression = code.expression_at(whole.end(), ends);
        // `timeout=self.timeout` only passes the value on.
        let is_passed_on = expression.strip_suffix(name).is_some_and(|owner| OWN.contains(&owner));
        (!is_in_text && !is_comparison && !is_passed_on && !expression.is_empty()).then(|| Match {
            start: whole.end(),
            expression: parts.name("change").is_none().then_some(expression),
        })
    };
    pattern.captures_iter(&code.text).filter_map(assignment).take(MOST_MATCHES + 1).collect()
}

/// The assignments that are no calls. A number has none.
fn definitions<'a>(code: &'a Code, name: &str) -> impl Iterator<Item = Match<'a>> + use<'a> {
    let is_name = !name.starts_with(|first: char| first.is_ascii_digit());
    assignments(code, name).into_iter().filter(move |it| is_name && !code.text[..it.start].ends_with('('))
}

fn groups<'a>(code: &'a Code, pattern: &str) -> Result<Vec<Match<'a>>, Problem> {
    let help = r"write a regular expression with the value in brackets, such as `'setExpiry\((.*)\)'`";
    // The code has lost most of its spaces.
    let pattern = Regex::new(&pattern.replace(' ', r"\s*"));
    let pattern = pattern.map_err(|_| Problem::new("is no valid regular expression", help))?;
    if pattern.captures_len() != 2 {
        return Err(Problem::new("needs exactly one group", help));
    }
    let all = pattern.captures_iter(&code.text).filter_map(|parts| parts.get(1)).filter(|it| !it.is_empty());
    let selected = |group: regex::Match<'a>| Match { start: group.start(), expression: Some(group.as_str()) };
    Ok(all.map(selected).take(MOST_MATCHES + 1).collect())
}

/// The constants of a file, for one expression.
struct Constants<'a> {
    code: &'a Code,
    lookups_left: Cell<usize>,
}

impl<'a> Constants<'a> {
    fn of(code: &'a Code) -> Constants<'a> {
        Constants { code, lookups_left: Cell::new(MOST_CONSTANTS) }
    }

    fn evaluate(&self, expression: &str) -> Option<Value> {
        evaluate(expression, &|name| self.value_of(name))
    }

    /// `None` unless the name gets a value, and always the same.
    fn value_of(&self, name: &str) -> Option<Value> {
        self.lookups_left.set(self.lookups_left.get().checked_sub(1)?);
        let mut values = definitions(self.code, name).map(|it| self.evaluate(it.expression?));
        let first = values.next()??;
        values.all(|other| other.as_ref() == Some(&first)).then_some(first)
    }
}

#[cfg(test)]
mod tests;
