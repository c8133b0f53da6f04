//! Replaces secrets by marks such as `${API_KEY}` in everything that `try` writes, and marks by secrets in its options.

mod find;

pub use find::TypedTexts;

use fencepost_findings::{TryFinding, TryReport};
use fencepost_sweep::Refused;
use fencepost_wire::http::Exchange;
use regex::{NoExpand, Regex};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The beginning of the variables that stand for secrets which were typed into options.
const TYPED: &str = "FENCEPOST_SECRET_";
/// The name that stands for each secret in the file of a session.
const IN_SESSION: &str = "SECRET_OF_THE_SESSION";
/// The fewest characters that count as the beginning of a secret, where a text is cut short.
const SHORTEST_BEGINNING: usize = 4;

#[derive(Clone, Debug)]
struct Secret {
    value: String,
    variable: String,
    /// `${NAME}`, or `${NAME:1}` for a part of the variable.
    mark: String,
    /// Matches the value, however it is escaped; `None` if only the value itself is looked for.
    escaped: Option<Regex>,
}

/// The secrets of one test, longest first.
#[derive(Clone, Debug, Default)]
pub struct Secrets(Vec<Secret>);

impl Secrets {
    /// Finds the secrets in the environment. The variables in `named` are secret whatever they hold.
    pub fn in_variables(variables: &BTreeMap<String, String>, named: &[String]) -> Result<Secrets, Refused> {
        let mut secrets = Secrets::default();
        for name in named {
            let value = variables.get(name).filter(|value| !value.is_empty()).ok_or_else(|| unset(name))?;
            secrets.0.push(Secret::new(value, name, format!("${{{name}}}")));
        }
        for (name, whole) in variables {
            for (part, value) in (1..).zip(find::in_variable(name, whole)) {
                let mark =
                    if value == whole { format!("${{{name}}}") } else { format!("${{{name}:{part}}}") };
                if named.contains(name) || !secrets.has(value) {
                    secrets.0.push(Secret::new(value, name, mark));
                }
            }
        }
        Ok(secrets)
    }

    /// Adds the secrets that are typed into options. Each gets a name that is not among `variables`.
    pub fn add_typed(&mut self, typed: &TypedTexts<'_>, variables: &BTreeMap<String, String>) {
        let mut free =
            (1..).map(|number| format!("{TYPED}{number}")).filter(|it| !variables.contains_key(it));
        for value in find::in_options(typed) {
            if !self.has(&value)
                && let Some(name) = free.next()
            {
                self.0.push(Secret::new(&value, &name, format!("${{{name}}}")));
            }
        }
    }

    /// Adds the hexadecimal form of each secret, and puts the longest first. Marks must be revealed before this.
    pub fn ready_to_hide(mut self) -> Secrets {
        self.0.extend(self.0.iter().map(Secret::in_hexadecimal).collect::<Vec<_>>());
        self.0.sort_by_key(|secret| std::cmp::Reverse(secret.value.len()));
        self
    }

    /// Adds the secrets in the requests of a recorded session that may write.
    pub fn add_session(&mut self, session: &[Exchange]) {
        let requests = session.iter().map(|it| &it.request).filter(|request| !request.is_safe());
        for value in requests.flat_map(find::in_request).collect::<BTreeSet<_>>() {
            if !self.has(&value) {
                self.0.push(Secret::new(&value, IN_SESSION, format!("${{{IN_SESSION}}}")));
            }
        }
        self.0.sort_by_key(|secret| std::cmp::Reverse(secret.value.len()));
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    fn has(&self, value: &str) -> bool {
        self.0.iter().any(|secret| secret.value == value)
    }

    /// Replaces marks by their secrets, for the variables that `is_meant` accepts.
    pub fn reveal(&self, text: &str, is_meant: impl Fn(&str) -> bool) -> String {
        self.0
            .iter()
            .filter(|it| is_meant(&it.variable))
            .fold(text.to_owned(), |text, it| text.replace(&it.mark, &it.value))
    }

    pub fn hide(&self, text: &str) -> String {
        let text = self.0.iter().fold(text.to_owned(), |text, secret| match &secret.escaped {
            Some(escaped) => escaped.replace_all(&text, NoExpand(&secret.mark)).into_owned(),
            None => text.replace(&secret.value, &secret.mark),
        });
        text.split_inclusive('…').map(|piece| self.hide_beginning(piece)).collect()
    }

    /// Hides what is left of a secret at the end of a text that was cut short.
    fn hide_beginning(&self, piece: &str) -> String {
        let Some(text) = piece.strip_suffix('…') else { return piece.to_owned() };
        let rests = self.0.iter().flat_map(|secret| {
            let beginnings =
                secret.value.char_indices().skip(SHORTEST_BEGINNING).map(|(end, _)| &secret.value[..end]);
            beginnings.filter_map(|beginning| text.strip_suffix(beginning)).map(move |rest| (rest, secret))
        });
        match rests.min_by_key(|(rest, _)| rest.len()) {
            Some((rest, secret)) => format!("{rest}{}…", secret.mark),
            None => piece.to_owned(),
        }
    }

    /// Hides the secrets in a line of JSON.
    pub fn hide_in_json(&self, json: &str) -> String {
        match serde_json::from_str(json) {
            Ok(value) => with_strings(value, &|text| self.hide(text)).to_string() + "\n",
            Err(_) => self.hide(json),
        }
    }

    pub fn hide_in_report(&self, report: &TryReport) -> TryReport {
        let findings = report.findings.iter().map(|finding| self.hide_in_finding(finding)).collect();
        TryReport { findings, ..converted(report, &|text| self.hide(text)) }
    }

    /// Hides the secrets, and makes the command for a repeat take them from the environment.
    pub fn hide_in_finding(&self, finding: &TryFinding) -> TryFinding {
        let hidden =
            TryFinding { picture: self.hide(&finding.picture), ..converted(finding, &|it| self.hide(it)) };
        let flags = self.variables_in(&hidden.repeat).into_iter().map(|name| format!("--secret {name} "));
        let flags: String = flags.filter(|flag| !hidden.repeat.contains(flag)).collect();
        TryFinding {
            repeat: hidden.repeat.replacen("fencepost try ", &format!("fencepost try {flags}"), 1),
            ..hidden
        }
    }

    pub fn variables_in(&self, text: &str) -> BTreeSet<String> {
        self.0.iter().filter(|it| text.contains(&it.mark)).map(|it| it.variable.clone()).collect()
    }
}

impl Secret {
    fn new(value: &str, variable: &str, mark: String) -> Secret {
        // The escapes are those of URLs, of SQL, of the shell, of cmd, of JSON and of XML.
        let forms = |letter: char| {
            let plain = regex::escape(letter.encode_utf8(&mut [0; 4]));
            let percent: String = letter.to_string().bytes().map(|byte| format!("%{byte:02x}")).collect();
            match letter {
                _ if letter.is_ascii_alphanumeric() => plain,
                '\'' => r"(?:'\\''|''|\\?'|%27|&#39;|&apos;)".to_owned(),
                _ if letter.is_whitespace() => format!(r"(?:{plain}|[ +]|\\[nrt]|(?i:{percent}))"),
                _ => format!(r"(?:&[a-z]+;|\^?\\?\^?{plain}|(?i:{percent}|\\u{:04x}))", u32::from(letter)),
            }
        };
        let is_plain = value.chars().all(|letter| letter.is_ascii_alphanumeric());
        let escaped =
            (!is_plain).then(|| Regex::new(&value.chars().map(forms).collect::<String>()).ok()).flatten();
        Secret { value: value.to_owned(), variable: variable.to_owned(), mark, escaped }
    }

    /// The secret as reports show it inside binary data.
    fn in_hexadecimal(&self) -> Secret {
        Secret {
            value: self.value.bytes().map(|byte| format!("{byte:02x}")).collect(),
            escaped: None,
            ..self.clone()
        }
    }
}

fn unset(name: &str) -> Refused {
    Refused::bad(
        format!("the variable {name} is not set, and `secret` names it"),
        format!("set it to the value for which `${{{name}}}` stands in the options"),
    )
}

/// Changes every text in a report.
fn converted<T: Serialize + DeserializeOwned>(data: &T, change: &dyn Fn(&str) -> String) -> T {
    fn with_values(value: Value, change: &dyn Fn(&str) -> String) -> Value {
        match value {
            Value::Object(all) => all.into_iter().map(|(key, it)| (key, with_values(it, change))).collect(),
            Value::Array(all) => all.into_iter().map(|it| with_values(it, change)).collect(),
            other => with_strings(other, change),
        }
    }
    let value = serde_json::to_value(data).expect("plain data can be written as JSON");
    serde_json::from_value(with_values(value, change)).expect("only texts have changed")
}

/// Changes every string, also the keys of objects.
fn with_strings(value: Value, change: &dyn Fn(&str) -> String) -> Value {
    match value {
        Value::String(text) => change(&text).into(),
        Value::Array(all) => all.into_iter().map(|it| with_strings(it, change)).collect(),
        Value::Object(all) => {
            all.into_iter().map(|(key, it)| (change(&key), with_strings(it, change))).collect()
        }
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_secrets_of_a_recorded_session_are_hidden() {
        let headers = [("Cookie", "sid=cookie1"), ("X-Api-Key", "header2"), ("Referer", "http://shop/cart")];
        let headers = headers.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        let body = b"user=annika&password=body%213".to_vec();
        let request =
            fencepost_wire::http::ServiceRequest { method: "POST".into(), target: "/".into(), headers, body };
        let mut found = Secrets::default();
        found.add_session(&[Exchange { request, ..Exchange::default() }]);
        let hidden = found.hide("cookie1 header2 body!3 annika http://shop/cart");
        assert_eq!(hidden.replace("${SECRET_OF_THE_SESSION}", "*"), "* * * annika http://shop/cart");
    }

    #[test]
    fn a_secret_is_hidden_when_it_is_escaped_cut_short_or_a_part_of_a_variable() {
        let variables = [("TOKEN", "it's a/b\"é&c"), ("HOOK", "https://u:hunter2@example.org/T0a1B2c3D4")];
        let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        let found = Secrets::in_variables(&variables, &[]).unwrap().ready_to_hide();
        for (text, hidden) in [
            ("it%27s+a%2Fb%22%C3%A9%26c", "${TOKEN}"),
            (r#"'it''s a\/b\"\u00e9&amp;c'"#, "'${TOKEN}'"),
            ("0x0068756e74657232", "0x00${HOOK:1}"),
            ("x = it's a…, y", "x = ${TOKEN}…, y"),
            ("hunter2 example.org/T0a1B2c3D4", "${HOOK:1} example.org/${HOOK:2}"),
        ] {
            assert_eq!(found.hide(text), hidden);
        }
    }
}
