//! The words in braces, such as `{host}`, in the commands and files of a system.

use crate::file::{FileMistake, NODE, ServerGroup, mistake};
use std::collections::BTreeMap;
use std::ops::Range;
use toml::Spanned;

/// The placeholders that differ from machine to machine, or from run to run.
pub(crate) const OWN: [&str; 5] = ["name", "number", "host", "folder", "ttl-ms"];

/// The placeholder for the addresses of a group.
pub(crate) fn hosts_of(group: &str) -> String {
    if group == NODE { "hosts".to_owned() } else { format!("{group}-hosts") }
}

pub(crate) fn names(groups: &[(String, ServerGroup)]) -> Vec<String> {
    let mut names = Vec::from(OWN.map(str::to_owned));
    for (name, group) in groups {
        names.push(hosts_of(name));
        names.extend((1..=*group.servers.get_ref()).map(|number| format!("{name}-{number}")));
    }
    names
}

/// The placeholders in a text, with their braces. `${name}` belongs to the shell.
fn found_in(text: &str) -> impl Iterator<Item = (Range<usize>, &str)> {
    text.match_indices('{').filter(|(start, _)| !text[..*start].ends_with('$')).filter_map(|(start, _)| {
        let rest = &text[start + 1..];
        let (word, after) =
            rest.split_at(rest.find(|it: char| !it.is_ascii_alphanumeric() && !"-_".contains(it))?);
        let is_word = word.starts_with(|it: char| it.is_ascii_alphabetic()) && after.starts_with('}');
        is_word.then_some((start..start + word.len() + 2, word))
    })
}

pub(crate) fn check(text: &Spanned<String>, known: &[String]) -> Result<(), FileMistake> {
    let Some((_, word)) = found_in(text.get_ref()).find(|(_, word)| !known.iter().any(|it| it == word))
    else {
        return Ok(());
    };
    let help =
        format!("the placeholders are {{{}}}; to keep the braces, write `{{ {word} }}`", known.join("}, {"));
    Err(mistake(text, format!("`{{{word}}}` is no placeholder"), help))
}

/// Replaces the placeholders in a text that has passed [`check`].
pub(crate) fn fill(text: &str, values: &BTreeMap<String, String>) -> String {
    let (mut filled, mut done) = (String::new(), 0);
    for (place, word) in found_in(text) {
        filled += &text[done..place.start];
        filled += &values[word];
        done = place.end;
    }
    filled + &text[done..]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn braces_of_the_shell_and_of_json_stay() {
        let values = BTreeMap::from([("host".to_owned(), "{é}".to_owned())]);
        let filled = fill(r#"é{host} ${host} {"a": {{host}}} { host } {} {1,2} {host"#, &values);
        assert_eq!(filled, r#"é{é} ${host} {"a": {{é}}} { host } {} {1,2} {host"#);
    }
}
