//! Describes statements and their results for transcripts.

use super::Outcome;
use super::text::{shorten, with_values};
use super::tokens::{Dialect, Kind, at, is_in, tokenize};
use crate::transcribing::Context;
use crate::transcribing::passwords::{HIDDEN, is_password_name, mask};
use regex::Regex;
use std::sync::LazyLock;

/// The number of characters of a statement that are read.
const MAX_SQL: usize = 8192;
/// The number of parameters or columns that are read.
pub const MAX_VALUES: usize = 128;

/// The start of a password in SQL or in a connection string.
static PASSWORD: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(?i)password(?:\s*[=($]|\s+[e\\]?['"%]|'[^\s,)]|\s+for\b)|identified\s+(?:by|with|via)"#)
        .expect("a valid pattern")
});

/// Cuts a statement to the part that is read.
pub fn truncate(sql: String) -> String {
    shorten(sql, MAX_SQL)
}

/// A command that waits for its result.
#[derive(Clone, Default)]
pub struct Query {
    pub name: String,
    pub text: String,
    /// Whether rows and error messages may hold a password.
    is_secret: bool,
}

impl Query {
    /// Describes a command of the protocol that has no SQL.
    pub fn named(name: &str) -> Self {
        Self { name: name.into(), text: name.into(), is_secret: false }
    }

    /// Describes a statement with its parameters. Every value after the first mention of a password is hidden.
    pub fn new(sql: &str, dialect: Dialect, values: &[String], context: &mut Context) -> Self {
        let tokens = tokenize(sql, dialect);
        let (mut hidden, mut is_secret, mut expects_password) = (Vec::new(), false, false);
        for token in tokens.iter().filter(|token| !is_in(token.syntax(), "= (")) {
            let parameter = if let Kind::Parameter(index) = token.kind { values.get(index) } else { None };
            let parameter = parameter.and_then(|value| tokenize(value, Dialect::Postgres).pop());
            let value = &parameter.as_ref().unwrap_or(token).value;
            if token.is_value() {
                if expects_password && parameter.as_ref().unwrap_or(token).kind == Kind::Literal {
                    context.passwords.learn(value);
                }
                is_secret |= PASSWORD.is_match(value);
                hidden.extend(is_secret.then(|| token.span.clone()));
            } else if expects_password && token.is_name() && is_in(at(&tokens, 0), "alter create grant set") {
                // A password with the wrong quotes is a syntax error, but still a password.
                hidden.push(token.span.clone());
            }
            expects_password = token.is_name() && is_password_name(value)
                || is_secret && is_in(token.syntax(), "by using replace") && at(&tokens, 0) != "select";
            is_secret |= expects_password || token.syntax() == "identified";
        }
        let shown = context.passwords.hide(&mask(sql, hidden));
        let values: Vec<_> = values.iter().map(|value| context.argument(value.as_bytes())).collect();
        let keyword = tokens.iter().find(|token| token.kind == Kind::Word);
        let text = with_values(&shown, &tokenize(&shown, dialect), &values);
        Self {
            name: format!("{:.24}", keyword.map_or("query", |token| &token.value)),
            text: if text.is_empty() { "(empty query)".into() } else { text },
            is_secret: is_secret || sql.ends_with('…') || PASSWORD.is_match(sql),
        }
    }

    /// Reports the first row, or `tag` if there is none.
    pub fn succeed(&self, outcome: &Outcome, tag: &str, context: &mut Context) {
        let cell = |(column, value): &(String, String)| {
            if self.is_secret
                || is_password_name(column)
                || column == "authentication_string"
                || PASSWORD.is_match(value)
            {
                HIDDEN.into()
            } else {
                context.argument(value.as_bytes())
            }
        };
        let row = outcome.first_row.iter().map(cell).collect::<Vec<_>>().join(", ");
        let text = match outcome.rows {
            _ if row.is_empty() => tag.into(),
            1 => row,
            rows => format!("{row} (first of {rows} rows)"),
        };
        context.reply(&self.name, &text);
    }

    pub fn fail(&self, code: &str, message: &str, context: &mut Context) {
        context.reply(&self.name, &format!("{code} {}", if self.is_secret { HIDDEN } else { message }));
    }
}
