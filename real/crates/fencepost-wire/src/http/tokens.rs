//! Replaces the cookies, tokens and ids of an earlier session by those that the service gives out now.
//!
//! If the earlier response is known, the words in which the new one differs are the tokens. Otherwise a value goes by
//! its name.

use super::{ServiceRequest, WholeResponse};
use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use regex::Regex;
use similar::{Algorithm, DiffOp, capture_diff_slices};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

/// A shorter value is replaced only where an id stands.
const SHORTEST_TOKEN: usize = 8;
/// The most words of a text that are compared.
const MAX_WORDS: usize = 20_000;
/// The characters that end a word, and those that divide it into parts.
const WORD_ENDS: &str = "\"'`<>,;&?()[]{}\\";
const PART_ENDS: &str = "/=:.#";

/// The values that a service has given out.
#[derive(Clone, Debug, Default)]
pub struct Tokens {
    /// The new value for each earlier one, by the longest run of letters and digits in the earlier one.
    renamed: BTreeMap<String, BTreeMap<String, String>>,
    /// The latest value of each cookie.
    jar: BTreeMap<String, String>,
    /// The cookies, and the other tokens by their plain name, for which no earlier value is known.
    cookies: BTreeMap<String, String>,
    named: BTreeMap<String, String>,
    /// The values of `cookies` and `named` that no earlier value stands for yet.
    unclaimed: BTreeSet<String>,
}

fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the pattern is valid")
}

impl Tokens {
    /// Compares the response of the earlier session with the new one.
    pub fn learn(&mut self, old: Option<&WholeResponse>, new: Option<&WholeResponse>) {
        let (nothing, Some(new)) = (WholeResponse::default(), new) else { return };
        let old = old.unwrap_or(&nothing);
        let old_cookies: BTreeMap<_, _> = set_cookies(old).collect();
        for (name, value) in set_cookies(new) {
            self.jar.insert(name.to_owned(), value.to_owned());
            match old_cookies.get(name) {
                Some(earlier) => self.rename(earlier, value),
                None => {
                    self.cookies.insert(name.to_owned(), value.to_owned());
                    self.unclaimed.insert(value.to_owned());
                }
            }
        }
        for (name, value) in new.headers.iter().filter(|(name, _)| name != "set-cookie" && name != "date") {
            let earlier = old.headers.iter().find(|(other, _)| other == name);
            earlier.into_iter().for_each(|(_, earlier)| self.compare(earlier, value));
        }
        let body = String::from_utf8_lossy(&new.body);
        if old.body.is_empty() {
            for (name, value) in named_tokens(&body) {
                self.named.insert(name, value.to_owned());
                self.unclaimed.insert(value.to_owned());
            }
        } else {
            self.compare(&String::from_utf8_lossy(&old.body), &body);
        }
    }

    fn compare(&mut self, old: &str, new: &str) {
        let [old, new] = [old, new].map(|text| text.replace("\\/", "/"));
        let [old, new] = [&old, &new].map(|text| {
            let words = text.split(|it: char| it.is_whitespace() || WORD_ENDS.contains(it));
            let words = words.map(|word| word.trim_start_matches(':')).filter(|word| !word.is_empty());
            Vec::from_iter(words.take(MAX_WORDS))
        });
        for step in capture_diff_slices(Algorithm::Patience, &old, &new) {
            let DiffOp::Replace { old_index, old_len, new_index, new_len } = step else { continue };
            for offset in (0..old_len).filter(|_| old_len == new_len) {
                let follows_id = old[..old_index + offset].last().is_some_and(|word| is_id_name(word));
                self.compare_words(old[old_index + offset], new[new_index + offset], follows_id);
            }
        }
    }

    fn compare_words(&mut self, old: &str, new: &str, follows_id: bool) {
        let is_end = |it: char| PART_ENDS.contains(it);
        let [old_parts, new_parts] = [old, new].map(|word| Vec::from_iter(word.split_inclusive(is_end)));
        let same = old_parts.iter().zip(&new_parts).take_while(|(one, other)| one == other);
        let prefix: usize = same.map(|(part, _)| part.len()).sum();
        if follows_id || old.len() - prefix >= SHORTEST_TOKEN {
            self.rename(&old[prefix..], &new[prefix..]);
        }
        for index in (0..old_parts.len()).filter(|_| old_parts.len() == new_parts.len()) {
            let [old, new] = [&old_parts, &new_parts].map(|parts| parts[index].trim_end_matches(is_end));
            let before = old_parts[..index].last().copied().unwrap_or_default();
            if old.len() >= SHORTEST_TOKEN
                || before.ends_with('/')
                || is_id_name(before.trim_end_matches(is_end))
            {
                self.rename(old, new);
            }
        }
    }

    fn rename(&mut self, old: &str, new: &str) {
        if let Some(run) = runs(old).max_by_key(|run| run.len()).filter(|_| !new.is_empty()) {
            self.renamed.entry(run.to_owned()).or_default().insert(old.to_owned(), new.to_owned());
        }
    }

    /// Lets an earlier value that has no new one yet stand for this one. A short value may be a setting, so it only gets one
    /// that no other stands for.
    fn claim(&mut self, old: &str, new: Option<String>) {
        let is_known = runs(old).filter_map(|run| self.renamed.get(run)).any(|it| it.contains_key(old));
        if let Some(new) =
            new.filter(|new| !is_known && (self.unclaimed.remove(new) || old.len() > 2 * SHORTEST_TOKEN))
        {
            self.rename(old, &new);
        }
    }

    /// The request with the values that the service has given out.
    pub fn replace(&mut self, request: &ServiceRequest) -> ServiceRequest {
        let (mut request, mut missing) = (request.clone(), self.cookies.clone());
        for (name, value) in request.headers.iter().filter(|it| is_cookie(it)).flat_map(|it| cookies(&it.1)) {
            missing.remove(name);
            self.claim(value, self.jar.get(name).cloned());
        }
        self.claim_by_name(&request);
        request.target = self.replace_in(&request.target);
        for (name, value) in &mut request.headers {
            *value = self.replace_in(value);
            if name.eq_ignore_ascii_case("cookie") {
                std::mem::take(&mut missing)
                    .iter()
                    .for_each(|(name, it)| *value += &format!("; {name}={it}"));
            }
        }
        if !missing.is_empty() {
            let pairs = Vec::from_iter(missing.iter().map(|(name, value)| format!("{name}={value}")));
            request.headers.push(("Cookie".to_owned(), pairs.join("; ")));
        }
        let chunks = request.body.utf8_chunks();
        request.body =
            chunks.flat_map(|it| [self.replace_in(it.valid()).as_bytes(), it.invalid()].concat()).collect();
        request
    }

    fn claim_by_name(&mut self, request: &ServiceRequest) {
        static FIELD: LazyLock<Regex> =
            LazyLock::new(|| regex(r#"([\w-]+)(?:=|"\s*:\s*"|"\r\n\r\n)([^&"\s]{8,})"#));
        let text = format!("{} {}", request.target, String::from_utf8_lossy(&request.body));
        let fields = FIELD.captures_iter(&text).map(|found| found.extract().1);
        let headers = request.headers.iter().map(|(name, value)| match value.strip_prefix("Bearer ") {
            Some(token) => ["access_token", token],
            None => [name.as_str(), value.trim_start_matches("Token ")],
        });
        for [name, value] in fields.chain(headers).filter(|[_, value]| value.len() >= SHORTEST_TOKEN) {
            let name = plain_name(&name.to_ascii_lowercase().replace("authorization", "token"));
            let fitting = self.named.iter().filter(|(given, _)| name.ends_with(*given));
            let new = fitting.max_by_key(|(given, _)| given.len()).map(|(_, value)| value.clone());
            self.claim(&percent_decode_str(value).decode_utf8_lossy(), new);
        }
    }

    fn replace_in(&self, text: &str) -> String {
        let decoded = percent_decode_str(text).decode_utf8_lossy();
        let present: BTreeSet<&str> = runs(text).chain(runs(&decoded)).collect();
        let candidates = present.into_iter().filter_map(|run| self.renamed.get(run)).flatten();
        let mut forms: Vec<[String; 2]> = candidates.flat_map(|(old, new)| forms(old, new)).collect();
        forms.sort_by_key(|[old, _]| std::cmp::Reverse(old.len()));
        let (mut replaced, mut rest) = (String::new(), text);
        while let Some(next) = rest.chars().next() {
            let before = &text[..text.len() - rest.len()];
            let fits = |[old, _]: &&[String; 2]| {
                rest.strip_prefix(old.as_str()).is_some_and(|after| stands_alone(before, old, after))
            };
            let (length, new) = match forms.iter().find(fits) {
                Some([old, new]) => (old.len(), new.as_str()),
                None => (next.len_utf8(), &rest[..next.len_utf8()]),
            };
            replaced += new;
            rest = &rest[length..];
        }
        replaced
    }
}

/// Two values as they are, as a form or a URL has them, and as a cookie stands for them.
fn forms(old: &str, new: &str) -> [[String; 2]; 3] {
    const RESERVED: &percent_encoding::AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');
    let pair = [old, new];
    let decoded = pair.map(|it| percent_decode_str(it).decode_utf8_lossy().into_owned());
    [pair.map(|it| utf8_percent_encode(it, RESERVED).to_string()), pair.map(str::to_owned), decoded]
}

/// Whether a value is no part of a longer one. A short value also has to be a step of a path, or follow the name of an id.
fn stands_alone(before: &str, value: &str, after: &str) -> bool {
    let follows_escape = before.len() >= 3 && before.as_bytes()[before.len() - 3] == b'%';
    let is_whole = (!before.ends_with(char::is_alphanumeric) || follows_escape)
        && !after.starts_with(char::is_alphanumeric);
    let name = before.trim_end_matches(['"', ':', '=', ' ', '[']);
    let is_id =
        before.ends_with('/') && !after.starts_with('.') || name.len() < before.len() && is_id_name(name);
    is_whole && (value.len() >= SHORTEST_TOKEN || is_id)
}

fn is_id_name(name: &str) -> bool {
    ["id", "Id", "ID", "ids", "pk"].iter().any(|ending| name.ends_with(ending))
}

fn runs(text: &str) -> impl Iterator<Item = &str> {
    text.split(|it: char| !it.is_ascii_alphanumeric()).filter(|run| !run.is_empty())
}

fn is_cookie((name, _): &(String, String)) -> bool {
    name.eq_ignore_ascii_case("cookie")
}

fn cookies(header: &str) -> impl Iterator<Item = (&str, &str)> {
    header.split(';').filter_map(|pair| pair.trim().split_once('='))
}

fn set_cookies(response: &WholeResponse) -> impl Iterator<Item = (&str, &str)> {
    response.headers.iter().filter(|(name, _)| name == "set-cookie").filter_map(|(_, it)| cookies(it).next())
}

fn plain_name(name: &str) -> String {
    runs(name).collect::<String>().to_ascii_lowercase()
}

/// The fields of a JSON document, the inputs of a form and the `meta` tags that are called a token.
fn named_tokens(body: &str) -> impl Iterator<Item = (String, &str)> {
    static TOKEN: LazyLock<Regex> = LazyLock::new(|| {
        regex(r#""([\w-]*(?:[Tt]oken|csrf|jwt))"(?:\s*:\s*|[^<>]*?\b(?:value|content)=)"([^"]{8,})""#)
    });
    let found = TOKEN.captures_iter(body).map(|found| found.extract().1);
    found.map(|[name, value]| (plain_name(name).replace("jwt", "token"), value))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn response(headers: &[(&str, &str)], body: &str) -> WholeResponse {
        let headers = headers.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect();
        WholeResponse { status: 200, headers, body: body.into() }
    }

    fn sent(tokens: &mut Tokens, target: &str, headers: &[(&str, &str)], body: &str) -> String {
        let WholeResponse { headers, body, .. } = response(headers, body);
        let request = ServiceRequest { method: "POST".into(), target: target.into(), headers, body };
        String::from_utf8(tokens.replace(&request).encode("shop")).unwrap()
    }

    #[test]
    fn the_words_in_which_two_responses_differ_are_replaced() {
        let page = |cookie, csrf, id, key| {
            let body =
                format!(r#"<input value="{csrf}" name="x"> {{"id":{id},"left":{id}{id},"key":"r:{key}"}}"#);
            response(&[("set-cookie", &format!("sid={cookie}; Path=/"))], &body)
        };
        let mut tokens = Tokens::default();
        tokens.learn(
            Some(&page("oldcookie", "aa/bb+cccc==", 7, "0a1b2c3d4e")),
            Some(&page("newcookie", "x+yyyy/z/z==", 1, "ffff0000ee")),
        );
        let headers = [("Cookie", "a=7; sid=oldcookie"), ("X-Key", "r:0a1b2c3d4e")];
        let text =
            sent(&mut tokens, "/orders/7/pay", &headers, "x=aa%2Fbb%2Bcccc%3D%3D&count=7&order_id=7&n=77");
        for part in [
            "/orders/1/pay",
            "a=7; sid=newcookie",
            "r:ffff0000ee",
            "x=x%2Byyyy%2Fz%2Fz%3D%3D&count=7&order_id=1&n=77",
        ] {
            assert!(text.contains(part), "{part}: {text}");
        }
    }

    #[test]
    fn a_cookie_whose_response_the_recording_lacks_gets_the_latest_value() {
        let [old, new] =
            ["sid=the-first-old-cookie", "sid=new"].map(|it| response(&[("set-cookie", it)], ""));
        let mut tokens = Tokens::default();
        tokens.learn(Some(&old), Some(&new));
        assert!(sent(&mut tokens, "/", &[("Cookie", "sid=the-second-old-cookie")], "").contains("sid=new\r"));
    }

    #[test]
    fn without_the_earlier_response_a_value_goes_by_its_name() {
        let mut tokens = Tokens::default();
        let login = |tokens: &mut Tokens, user: &str| {
            let body = format!(
                r#"<input name="csrf_token" type="hidden" value="csrf-of-{user}"> {{"token": "jwt-of-{user}"}}"#
            );
            tokens.learn(None, Some(&response(&[("set-cookie", &format!("sid=cookie-of-{user}"))], &body)));
        };
        let send = |tokens: &mut Tokens, old: &str| {
            let (cookie, bearer) = (format!("sid=cookie{old}"), format!("Bearer bearer{old}"));
            sent(
                tokens,
                "/",
                &[("Cookie", &cookie), ("Authorization", &bearer)],
                &format!("csrf_token=field{old}"),
            )
        };
        for (user, old, is_new) in [("ann", "1111", true), ("bob", "2222", true), ("ann", "1111", false)] {
            if is_new {
                login(&mut tokens, user);
            }
            let text = send(&mut tokens, old);
            assert_eq!(text.matches(&format!("-of-{user}")).count(), 3, "{text}");
        }
        assert!(sent(&mut tokens, "/", &[], "").contains("Cookie: sid=cookie-of-bob"));
    }
}
