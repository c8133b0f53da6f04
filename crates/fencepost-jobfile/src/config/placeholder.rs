//! Finds placeholders such as `${LEASE:30s}` in a value.

use regex::Regex;
use std::borrow::Cow;
use std::sync::LazyLock;

pub(super) struct Placeholder<'a> {
    before: &'a str,
    pub name: &'a str,
    pub default: Option<&'a str>,
    after: &'a str,
}

impl<'a> Placeholder<'a> {
    /// Its default may contain further placeholders.
    pub fn first_in(value: &'a str) -> Option<Placeholder<'a>> {
        let (before, rest) = value.split_once("${")?;
        let mut depth = 1;
        let end = rest.find(|it| {
            depth += i32::from(it == '{') - i32::from(it == '}');
            depth == 0
        })?;
        let (name, default) =
            rest[..end].split_once(':').map_or((&rest[..end], None), |it| (it.0, Some(it.1)));
        let default = default.filter(|it| !it.starts_with(['?', '+']));
        let default = default.map(|it| it.strip_prefix(['-', '=']).unwrap_or(it));
        Some(Placeholder { before, name, default, after: &rest[end + 1..] })
    }

    /// The whole value, with this text in the place of the placeholder.
    pub fn filled(&self, text: &str) -> String {
        format!("{}{text}{}", self.before, self.after)
    }
}

/// The names of all placeholders in a value.
pub(super) fn names_in(value: &str) -> impl Iterator<Item = &str> {
    value.split("${").skip(1).filter_map(|rest| rest.split([':', '}']).next())
}

pub(super) fn is_unfilled(value: &str) -> bool {
    value.contains('$') || value.contains("{{") || value.contains("<%") || value.starts_with('@')
}

/// Rewrites Ruby's `<%= ENV.fetch("LEASE", 30) %>` and its other spellings as `${LEASE:30}`.
pub(super) fn without_erb(text: &str) -> Cow<'_, str> {
    static VARIABLE: LazyLock<Regex> = LazyLock::new(|| {
        let name = r#"ENV(?:\.fetch\(|\[)\s*["'](\w+)["']"#;
        let default = r#"(?:\s*,|\)\s*\{|\](?:\.presence)?\s*\|\|)\s*["']?([\w.]+)["']?\s*[)}]?"#;
        Regex::new(&format!(r"<%=\s*{name}{default}(?:\.to_[if])?\s*-?%>")).expect("the pattern is valid")
    });
    VARIABLE.replace_all(text, "$${$1:$2}")
}
