//! The pieces of HTML that all pages share.

use std::collections::BTreeSet;

use maud::{DOCTYPE, Html, html};

use super::Row;

/// A whole page, without scripts.
pub fn document(title: &str, body: &Html) -> String {
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (title) }
                link rel="icon" href="data:,";
                style { (Html::from_already_escaped_const(include_str!("style.css"))) }
            }
            body { main { h1 { (title) } (body) } }
        }
    };
    // Line breaks keep the differences between two versions of a page readable.
    page.into_string().replace("</tr>", "</tr>\n").replace("</section>", "</section>\n") + "\n"
}

/// A text in which backticks mark code, and web addresses are links.
pub fn prose(text: &str) -> Html {
    html! {
        @for (index, part) in text.split('`').enumerate() {
            @if index % 2 == 1 { code { (part) } } @else {
                @for word in part.split_inclusive(char::is_whitespace) {
                    @let address = word.trim_end_matches(|it: char| it.is_whitespace() || ".,;)".contains(it));
                    @if let Some(shown) = address.strip_prefix("https://") {
                        a href=(address) { (shown) } (&word[address.len()..])
                    } @else { (word) }
                }
            }
        }
    }
}

/// The figures at the top of a page, each with its meaning.
pub fn cards(figures: &[(String, String)]) -> Html {
    html! { div.answers { @for (figure, meaning) in figures { div.card { b { (figure) } (meaning) } } } }
}

/// The header of a table.
pub fn columns(names: &[&str]) -> Html {
    html! { thead { tr { @for name in names { th scope="col" { (name) } } } } }
}

/// A cell that links to its case's stored result. On a phone, the label stands before it.
pub fn cell(row: &Row, label: &str, content: &Html) -> Html {
    html! { td data-label=(label) { a href=(row.file()) { (content) } } }
}

/// The first cell of a row.
pub fn package(row: &Row, versions: &str) -> Html {
    let package = &row.case.package;
    html! {
        a href=(package.repository) { (package.name) } " " (versions)
        small { (format!("{:?}", package.language)) ", " (package.kind) }
    }
}

/// Counts the packages and names their languages, as in `3 packages in Go and Java`.
pub fn packages(rows: &[Row]) -> String {
    let names: BTreeSet<String> = rows.iter().map(|row| row.case.package.name.to_lowercase()).collect();
    let languages: BTreeSet<_> = rows.iter().map(|row| row.case.package.language).collect();
    let languages: Vec<String> = languages.iter().map(|it| format!("{it:?}")).collect();
    let languages = match languages.split_last() {
        Some((last, others)) if !others.is_empty() => format!("{} and {last}", others.join(", ")),
        _ => languages.concat(),
    };
    format!("{} in {languages}", count(names.len(), "package"))
}

pub fn count(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prose_is_escaped_and_has_code_and_links() {
        let html = prose("<b> `a<b` at https://example.org/x?a&b. javascript:x").into_string();
        let link = r#"<a href="https://example.org/x?a&amp;b">example.org/x?a&amp;b</a>"#;
        assert_eq!(html, format!("&lt;b&gt; <code>a&lt;b</code> at {link}. javascript:x"));
    }
}
