//! Replaces secrets by marks such as `${API_KEY}` in everything that `try` writes, and marks by secrets in its options.

mod find;

use super::{Options, TryArgs};
use fencepost_report::program::{TryFinding, TryReport};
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
pub(crate) struct Secrets(Vec<Secret>);

impl Secrets {
    /// Finds the secrets of a test, and returns them with its options as they are meant.
    pub fn of(args: &TryArgs) -> Result<(Secrets, TryArgs), Refused> {
        let text = |(name, value): (std::ffi::OsString, std::ffi::OsString)| {
            Some((name.into_string().ok()?, value.into_string().ok()?))
        };
        Secrets::among(args, &std::env::vars_os().filter_map(text).collect())
    }

    fn among(args: &TryArgs, variables: &BTreeMap<String, String>) -> Result<(Secrets, TryArgs), Refused> {
        let (mut secrets, named) = (Secrets::default(), &args.options.secret);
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
        let mut args = with_texts(args, &|text| secrets.reveal(text, |it| named.contains(&it.variable)));
        let mut free =
            (1..).map(|number| format!("{TYPED}{number}")).filter(|it| !variables.contains_key(it));
        for value in find::in_options(&args) {
            if !secrets.has(&value)
                && let Some(name) = free.next()
            {
                secrets.0.push(Secret::new(&value, &name, format!("${{{name}}}")));
            }
        }
        for name in args.options.accept.iter_mut().chain(&mut args.options.forbid) {
            *name = secrets.reveal(name, |_| true);
        }
        secrets.0.extend(secrets.0.iter().map(Secret::in_hexadecimal).collect::<Vec<_>>());
        secrets.0.sort_by_key(|secret| std::cmp::Reverse(secret.value.len()));
        Ok((secrets, args))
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

    fn has(&self, value: &str) -> bool {
        self.0.iter().any(|secret| secret.value == value)
    }

    fn reveal(&self, text: &str, is_meant: impl Fn(&Secret) -> bool) -> String {
        self.0
            .iter()
            .filter(|it| is_meant(it))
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

    /// The same options, with their secrets taken from the environment.
    pub fn hide_in_args(&self, args: &TryArgs) -> TryArgs {
        let mut hidden = with_texts(args, &|text| self.hide(text));
        let mut names = self.variables_in(&format!("{:?}{:?}", hidden.program, hidden.options.set()));
        names.extend(args.options.secret.iter().cloned());
        hidden.options.secret = names.into_iter().collect();
        hidden
    }

    fn variables_in(&self, text: &str) -> BTreeSet<String> {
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

/// Changes the program and every option that is free text.
fn with_texts(args: &TryArgs, change: &dyn Fn(&str) -> String) -> TryArgs {
    let mut args = args.clone();
    let Options {
        request, header, send, worker, scheduler, postgres, store, stub, lock, accept, forbid, ..
    } = &mut args.options;
    let lists = [
        request,
        header,
        send,
        worker,
        scheduler,
        postgres,
        store,
        stub,
        lock,
        accept,
        forbid,
        &mut args.program,
    ];
    lists.into_iter().flatten().for_each(|text| *text = change(text));
    let Options { data, before, after, mock, session, .. } = &mut args.options;
    [data, before, after, mock, session].into_iter().flatten().for_each(|text| *text = change(text));
    args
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

    fn secrets(options: &str, variables: &[(&str, &str)]) -> (Secrets, TryArgs) {
        let options: Options = toml::from_str(options).unwrap();
        let args = TryArgs { program: options.program.clone(), options, ..TryArgs::default() };
        Secrets::among(
            &args,
            &variables.iter().map(|(name, it)| (name.to_string(), it.to_string())).collect(),
        )
        .unwrap()
    }

    #[test]
    fn a_typed_secret_is_found_in_each_place() {
        for option in [
            "header = 'Authorization: Bearer hunter2'",
            "header = 'X-Tenant: hunter2'",
            "header = 'Cookie: a=1; b=hunter2'",
            "request = 'POST /buy -b b=hunter2'",
            r#"request = '''curl localhost/buy -H $'Cookie: a=\'; b=hunter2' '''"#,
            r#"request = 'curl ^"localhost/buy^" -b ^"b=hunter2^"'"#,
            "request = 'GET /buy?access_token=hunter2&n=1'",
            r#"data = '{"password": "hunter2"}'"#,
            r#"send = "curl -H 'X-Id: hunter2' $FENCEPOST_URL""#,
            "send = 'curl -u shop:hunter2 $FENCEPOST_URL'",
            "before = 'PGPASSWORD=hunter2 psql'",
            "before = 'mysql -phunter2'",
            "after = 'redis-cli -a hunter2 ping'",
            "postgres = '5432=postgres://shop:hunter2@db/shop'",
            "program = ['app', '--api-key', 'hunter2']",
            "program = ['java', '-Dspring.datasource.password=hunter2']",
            "program = ['sh', '-c', 'app --token hunter2']",
        ] {
            assert_eq!(secrets(option, &[]).0.hide("a hunter2"), "a ${FENCEPOST_SECRET_1}", "{option}");
        }
    }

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
    fn ordinary_settings_are_no_secrets() {
        let options =
            "header = 'Content-Type: application/json'\nbefore = 'psql postgres://postgres:postgres@db/shop'";
        let variables = [
            ("NODE_ENV", "production"),
            ("DJANGO_SETTINGS_MODULE", "shop2.settings"),
            ("PWD", "/srv/Shop2024x"),
            ("LANG", "en_US.UTF-8"),
            ("API_URL", "https://api.example.org/v1/charges"),
        ];
        let (found, _) = secrets(options, &variables);
        assert!(found.0.is_empty(), "{found:?}");
    }

    #[test]
    fn a_secret_is_hidden_when_it_is_escaped_cut_short_or_a_part_of_a_variable() {
        let variables = [("TOKEN", "it's a/b\"é&c"), ("HOOK", "https://u:hunter2@example.org/T0a1B2c3D4")];
        let (found, _) = secrets("", &variables);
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

    #[test]
    fn only_a_named_variable_replaces_its_mark() {
        let variables = [("A", "first"), ("B_KEY", "second")];
        let (_, args) =
            secrets("secret = 'A'\ndata = '${A} ${B_KEY}'\naccept = 'no-lock:${B_KEY}'", &variables);
        assert_eq!(args.options.data.as_deref(), Some("first ${B_KEY}"));
        assert_eq!(args.options.accept, ["no-lock:second"]);
    }
}
