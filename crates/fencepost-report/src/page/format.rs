//! Formats numbers for HTML pages, with units and without needless digits.

use crate::formatting;
pub(crate) use crate::formatting::{either, list};
use maud::{Html, html};

/// A narrow space that does not break the line, for thousands and before units.
const SPACE: &str = "\u{202f}";

/// Groups digits with narrow spaces.
pub fn thousands(number: u64) -> String {
    formatting::thousands(number).replace(' ', SPACE)
}

pub fn counted(number: u64, noun: &str) -> String {
    let plural = if number == 1 { "" } else { "s" };
    format!("{} {noun}{plural}", thousands(number))
}

/// Converts a sentence to HTML. Names in backquotes are set as code.
pub fn sentence(text: &str) -> Html {
    html! {
        @for (index, part) in text.split('`').enumerate() {
            @if index % 2 == 1 { code { (part) } } @else { (part) }
        }
    }
}

/// Converts a sentence to HTML and capitalises it, unless its first word is an identifier such as `c1.1`.
pub fn capitalised(text: &str) -> Html {
    let first = text.split(' ').next().unwrap_or_default();
    let is_word = first.chars().all(char::is_alphabetic);
    let mut letters = text.chars();
    match letters.next() {
        Some(letter) if is_word => sentence(&format!("{}{}", letter.to_uppercase(), letters.as_str())),
        _ => sentence(text),
    }
}

/// Formats a duration in microseconds: `870 µs`, `2.4 ms`, `117 ms`, `1.35 s`.
pub fn time(us: u64) -> String {
    match us {
        0..1_000 => format!("{us}{SPACE}µs"),
        1_000..9_950 => tenth(us, 1_000, "ms"),
        9_950..999_500 => format!("{}{SPACE}ms", (us + 500) / 1_000),
        999_500..9_995_000 => {
            let hundredths = (us + 5_000) / 10_000;
            format!("{}.{:02}{SPACE}s", hundredths / 100, hundredths % 100)
        }
        _ => tenth(us, 1_000_000, "s"),
    }
}

fn tenth(number: u64, unit: u64, word: &str) -> String {
    let tenths = (number * 10 + unit / 2) / unit;
    format!("{}.{}{SPACE}{word}", tenths / 10, tenths % 10)
}

/// A table cell for a duration in microseconds. For `None`, it shows `otherwise` in a distinct style.
pub fn time_cell(us: Option<u64>, otherwise: &str) -> Html {
    html! { @match us { Some(us) => td { (time(us)) }, None => td.never { (otherwise) } } }
}

/// The answer to "Is the data safe?" in its colour.
pub fn yes_or_no(word: &str) -> Html {
    let class = match word {
        "Yes" => "good",
        "No" => "bad",
        _ => "open",
    };
    html! { span class=(class) { (word) } }
}

/// A heading that links to itself, so that an address can name it.
pub fn heading(id: &str, text: &str) -> Html {
    html! { h3 id=(id) { a.address href={ "#" (id) } { (text) } } }
}

/// Headings of table columns.
pub fn headings(names: &[&str]) -> Html {
    html! { @for name in names { th scope="col" { (name) } } }
}

pub fn rounded(number: f64) -> String {
    format!("{number:.1}")
}

/// A percentage: `0 %`, `0.4 %`, `37 %`. It is rounded to 0 % or 100 % only if that is exact.
pub fn share(part: u64, of: u64) -> String {
    if of == 0 {
        return "–".to_owned();
    }
    let percent = 100.0 * part as f64 / of as f64;
    match part {
        0 => format!("0{SPACE}%"),
        _ if part == of => format!("100{SPACE}%"),
        _ if percent < 0.1 => format!("<{SPACE}0.1{SPACE}%"),
        _ if percent < 10.0 => format!("{percent:.1}{SPACE}%"),
        _ if percent > 99.0 => format!(">{SPACE}99{SPACE}%"),
        _ => format!("{percent:.0}{SPACE}%"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_have_the_digits_that_matter() {
        let message = [870, 2_440, 9_990, 117_300, 999_700, 1_349_000, 12_340_000].map(time);
        let message = message.map(|text| text.replace(SPACE, " "));
        assert_eq!(message, ["870 µs", "2.4 ms", "10 ms", "117 ms", "1.00 s", "1.35 s", "12.3 s"]);
    }

    #[test]
    fn a_share_hides_neither_the_first_nor_the_last_run() {
        let share = |part, of| super::share(part, of).replace(SPACE, " ");
        assert_eq!([share(0, 9), share(9, 9), share(1, 0)], ["0 %", "100 %", "–"]);
        assert_eq!([share(1, 5000), share(4999, 5000)], ["< 0.1 %", "> 99 %"]);
        assert_eq!([share(1, 250), share(75, 200)], ["0.4 %", "38 %"]);
    }

    #[test]
    fn names_in_a_sentence_are_code_and_never_markup() {
        let text = sentence("two had `<b>` at once").into_string();
        assert_eq!(text, "two had <code>&lt;b&gt;</code> at once");
    }
}
