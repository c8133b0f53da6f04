//! Compares the response to a request with the one in its recording.

use fencepost_findings::races::Untested;
use fencepost_wire::http::WholeResponse;
use fencepost_wire::shape;
use serde_json::Value;
use std::collections::BTreeSet;

/// The reason to think that a request has taken another path than when it was recorded; `None` if there is none.
/// With `is_strict`, the exact status and the kind of body count too.
pub(super) fn difference(then: &WholeResponse, now: &WholeResponse, is_strict: bool) -> Option<Untested> {
    let statuses = Untested::Differs { then: then.status, now: now.status };
    let [earlier, later] = [then, now].map(|it| it.header("location"));
    match (then.status / 100, now.status / 100) {
        // A browser may have had a page in its cache.
        (_, 2) if then.status == 304 => None,
        (2, _) if now.status == 304 => None,
        (earlier, later) if earlier != later || then.status == 304 && now.status != 304 => Some(statuses),
        (3, _) if !earlier.is_empty() && page(earlier) != page(later) => {
            let [then, now] = [earlier, later].map(page);
            Some(Untested::Redirected { then, now })
        }
        _ if !is_strict => None,
        _ if then.status != now.status => Some(statuses),
        (3, _) => None,
        _ => (!then.body.is_empty() && !are_alike(&then.body, &now.body))
            .then_some(Untested::OtherAnswer(now.status)),
    }
}

/// The path of an address without its ids, followed by the names in its query.
fn page(address: &str) -> String {
    let address = address.split('#').next().unwrap_or_default();
    let (path, query) = address.split_once('?').unwrap_or((address, ""));
    let path = path.split_once("//").map_or(path, |it| it.1.trim_start_matches(|c| c != '/'));
    let step = |step: &str| if shape(step) == step { step.to_owned() } else { "?".to_owned() };
    let steps = Vec::from_iter(path.trim_end_matches('/').split('/').map(step));
    let names = BTreeSet::from_iter(
        query.split('&').filter_map(|it| it.split('=').next()).filter(|it| !it.is_empty()),
    );
    let query =
        if names.is_empty() { String::new() } else { format!(" with {}", Vec::from_iter(names).join(", ")) };
    let path = steps.join("/");
    format!("{}{query}", if path.is_empty() { "/" } else { &path })
}

/// Whether two bodies say the same apart from data: JSON has the same fields and flags, and text has the same title and
/// mostly the same words.
fn are_alike(one: &[u8], other: &[u8]) -> bool {
    if let [Ok(Value::Object(one)), Ok(Value::Object(other))] =
        [one, other].map(serde_json::from_slice::<Value>)
    {
        let [one, other] = [one, other].map(|fields| {
            let said = |name: &str, value: &Value| match value {
                Value::Null | Value::Bool(_) => value.to_string(),
                _ if ["status", "code", "result", "error"].contains(&name) && !value.is_object() => {
                    shape(&value.to_string())
                }
                _ => String::new(),
            };
            BTreeSet::from_iter(fields.iter().map(|(name, value)| (shape(name), said(name, value))))
        });
        return one == other;
    }
    let [one, other] = [one, other].map(|body| shape(&String::from_utf8_lossy(body)));
    let title = |text: &str| Some(text.split_once("<title")?.1.split_once("</title")?.0.to_owned());
    let [own, others] = [&one, &other].map(|text| {
        BTreeSet::from_iter(text.split(|it: char| !it.is_alphabetic()).filter(|it| !it.is_empty()))
    });
    title(&one) == title(&other) && 3 * (&own & &others).len() >= 2 * own.len().max(others.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn differs(then: (u16, &str), now: (u16, &str), is_strict: bool) -> bool {
        let [then, now] = [then, now].map(|(status, text)| WholeResponse {
            status,
            headers: vec![("location".to_owned(), text.to_owned())],
            body: text.into(),
        });
        difference(&then, &now, is_strict).is_some()
    }

    #[test]
    fn a_redirect_has_to_lead_to_the_same_page() {
        for (then, now) in [("/thanks", "/login"), ("/cart?added=1", "/cart?error=1"), ("/", "/login?next=/")]
        {
            assert!(differs((302, then), (302, now), false), "{now}");
        }
        let same = [
            ("https://shop.test/orders/7/", "/orders/12"),
            ("/p/a1b2c3?n=1", "/p/7?n=2"),
            ("http://a.test", "/"),
        ];
        for (then, now) in same {
            assert!(!differs((302, then), (303, now), false), "{now}");
        }
    }

    #[test]
    fn a_strict_comparison_needs_the_same_kind_of_answer() {
        for (then, now) in [
            (r#"{"ok": true}"#, r#"{"ok": false}"#),
            (r#"{"data": {"id": 1}}"#, r#"{"data": null, "errors": []}"#),
            (r#"{"status": "sold"}"#, r#"{"status": "denied"}"#),
            ("<title>Thanks</title> a b c d e f", "<title>Log in</title> a b c d e f"),
            ("sold", "please log in"),
        ] {
            assert!(differs((200, then), (200, now), true), "{now}");
            assert!(!differs((200, then), (200, now), false), "{now}");
        }
        for (then, now) in
            [(r#"{"hits": [1], "ms": 3}"#, r#"{"hits": [], "ms": 9}"#), ("3 found", "12 found"), ("", "a")]
        {
            assert!(!differs((200, then), (200, now), true), "{now}");
        }
        assert!(differs((201, ""), (200, ""), true));
    }

    #[test]
    fn a_cached_page_has_to_be_served() {
        assert!(!differs((304, ""), (200, "page"), false));
        assert!(differs((304, ""), (401, ""), false));
    }
}
