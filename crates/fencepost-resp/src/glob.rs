//! Patterns of keys and channels: `*`, `?`, `[a-z]`, `[^a]` and `\`.

/// Whether the whole text matches the pattern.
pub fn matches(mut pattern: &[u8], mut text: &[u8]) -> bool {
    // Only the last star has to be tried again, so the time is at most the product of the two lengths.
    let mut after_star = None;
    loop {
        let rest = match (pattern, text.first()) {
            ([], None) => return true,
            ([b'*', rest @ ..], _) => {
                (pattern, after_star) = (rest, Some((rest, text)));
                continue;
            }
            ([], _) | (_, None) => None,
            ([b'?', rest @ ..], _) => Some(rest),
            ([b'[', class @ ..], Some(byte)) => {
                let (fits, rest) = in_class(class, *byte);
                fits.then_some(rest)
            }
            ([b'\\', literal, rest @ ..] | [literal, rest @ ..], Some(byte)) => {
                (literal == byte).then_some(rest)
            }
        };
        match (rest, after_star) {
            (Some(rest), _) => (pattern, text) = (rest, &text[1..]),
            (None, Some((rest, [_, later @ ..]))) => {
                (pattern, text, after_star) = (rest, later, Some((rest, later)));
            }
            (None, _) => return false,
        }
    }
}

/// Matches a byte against a character class such as `[a-z]`. Also returns the rest of the pattern.
fn in_class(class: &[u8], byte: u8) -> (bool, &[u8]) {
    let (is_negated, mut rest) = match class {
        [b'^', rest @ ..] => (true, rest),
        _ => (false, class),
    };
    let mut found = false;
    loop {
        rest = match rest {
            [] => break,
            [b']', after @ ..] => {
                rest = after;
                break;
            }
            [b'\\', literal, after @ ..] => {
                found |= *literal == byte;
                after
            }
            [low, b'-', high, after @ ..] => {
                found |= (*low.min(high)..=*low.max(high)).contains(&byte);
                after
            }
            [literal, after @ ..] => {
                found |= *literal == byte;
                after
            }
        };
    }
    (found != is_negated, rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_stars_and_long_names_are_cheap() {
        assert!(!matches(format!("{}b", "*a".repeat(40)).as_bytes(), &[b'a'; 100]));
        assert!(matches(&[b'?'; 200_000], &[b'a'; 200_000]));
    }

    #[test]
    fn patterns_match_whole_names() {
        for (pattern, fits, fits_not) in [
            ("lock:*", "lock:stock", "clock:a"),
            ("h?llo", "hello", "hllo"),
            ("h[ae]llo", "hallo", "hillo"),
            ("h[^e]llo", "hallo", "hello"),
            ("h[a-c]llo", "hbllo", "hdllo"),
            ("a\\*b", "a*b", "axb"),
            ("*a*b", "xaxab", "ba"),
            ("", "", "a"),
        ] {
            assert!(matches(pattern.as_bytes(), fits.as_bytes()), "{pattern} {fits}");
            assert!(!matches(pattern.as_bytes(), fits_not.as_bytes()), "{pattern} {fits_not}");
        }
    }
}
