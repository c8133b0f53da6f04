//! Measures, wraps and escapes text for a picture.

/// Line height in pixels.
pub(super) const LINE: i64 = 14;
/// Font size of labels in pixels.
pub(super) const SMALL: i64 = 11;

/// Widths of the printable ASCII characters in thousandths of the font size. They come from a wide
/// font, so that text in a narrower font never needs more space.
#[rustfmt::skip]
const WIDTHS: [i64; 95] = [
    318, 401, 460, 838, 636, 951, 780, 275, 391, 391, 500, 838, 318, 361, 318, 337, // space to /
    636, 636, 636, 636, 636, 636, 636, 636, 636, 636, 337, 337, 838, 838, 838, 531, // 0 to ?
    1000, 685, 687, 699, 771, 632, 576, 775, 752, 295, 295, 656, 558, 863, 749, 788, // @ to O
    604, 788, 695, 635, 611, 732, 685, 989, 686, 611, 686, 391, 337, 391, 838, 500, // P to _
    500, 613, 635, 550, 635, 616, 353, 635, 634, 278, 278, 580, 278, 975, 634, 612, // ` to o
    635, 635, 412, 521, 393, 634, 592, 818, 592, 592, 525, 637, 337, 637, 838, // p to ~
];
/// The width assumed for characters outside printable ASCII.
const WIDEST: i64 = 1_100;

/// The largest width in pixels that a text may have.
pub(super) fn width(text: &str, size: i64) -> i64 {
    let of = |letter: char| {
        let place = (letter as usize).checked_sub(' ' as usize);
        place.and_then(|place| WIDTHS.get(place)).copied().unwrap_or(WIDEST)
    };
    (text.chars().map(of).sum::<i64>() * size + 999) / 1_000
}

/// Wraps text to a width in pixels. Words are only broken if they are too long for a line.
pub(super) fn wrap(text: &str, size: i64, room: i64) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    let mut line = String::new();
    for word in text.split(' ') {
        let longer = if line.is_empty() { word.to_owned() } else { format!("{line} {word}") };
        if width(&longer, size) <= room {
            line = longer;
            continue;
        }
        if !line.is_empty() {
            lines.push(std::mem::take(&mut line));
        }
        for letter in word.chars() {
            line.push(letter);
            if width(&line, size) > room && line.chars().count() > 1 {
                line.pop();
                lines.push(std::mem::replace(&mut line, letter.to_string()));
            }
        }
    }
    lines.push(line);
    lines
}

/// Escapes text for SVG elements and attributes. Characters that XML forbids, and those that change
/// the writing direction, are replaced by U+FFFD.
pub(super) fn escaped(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for letter in text.chars() {
        match letter {
            '&' => safe.push_str("&amp;"),
            '<' => safe.push_str("&lt;"),
            '>' => safe.push_str("&gt;"),
            '"' => safe.push_str("&quot;"),
            '\'' => safe.push_str("&#39;"),
            _ if letter.is_control() => safe.push('\u{fffd}'),
            '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => {
                safe.push('\u{fffd}')
            }
            '\u{fffe}' | '\u{ffff}' => safe.push('\u{fffd}'),
            _ => safe.push(letter),
        }
    }
    safe
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_breaks_between_words_and_only_then_within_them() {
        let lines = wrap("clock set by +30.000s", SMALL, 80);
        assert_eq!(lines, ["clock set by", "+30.000s"]);
        for line in wrap(&"m".repeat(100), SMALL, 80) {
            assert!(width(&line, SMALL) <= 80, "{line}");
        }
        assert_eq!(wrap("", SMALL, 80), [""]);
    }

    #[test]
    fn no_text_is_markup() {
        assert_eq!(escaped("<script>'\"&"), "&lt;script&gt;&#39;&quot;&amp;");
        assert_eq!(escaped("a\u{0}\n\u{202e}b\u{ffff}"), "a\u{fffd}\u{fffd}\u{fffd}b\u{fffd}");
    }

    #[test]
    fn a_letter_is_never_taken_for_narrower_than_it_is() {
        assert_eq!(width("i", 1_000), 278);
        assert_eq!(width("W", 1_000), 989);
        assert_eq!(width("~", 1_000), 838);
        assert_eq!(width("漢", 1_000), WIDEST);
    }
}
