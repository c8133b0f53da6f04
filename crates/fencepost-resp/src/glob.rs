//! Patterns of keys and channels: `*`, `?`, `[a-z]`, `[^a]` and `\`.

/// Whether the whole text matches the pattern.
pub fn matches(pattern: &[u8], text: &[u8]) -> bool {
    match (pattern, text) {
        ([], _) => text.is_empty(),
        ([b'*', rest @ ..], _) => {
            let rest = &rest[rest.iter().take_while(|byte| **byte == b'*').count()..];
            (0..=text.len()).any(|skipped| matches(rest, &text[skipped..]))
        }
        (_, []) => false,
        ([b'?', rest @ ..], [_, text @ ..]) => matches(rest, text),
        ([b'[', class @ ..], [byte, text @ ..]) => {
            let (fits, rest) = in_class(class, *byte);
            fits && matches(rest, text)
        }
        ([b'\\', literal, rest @ ..], [byte, text @ ..]) | ([literal, rest @ ..], [byte, text @ ..]) => {
            literal == byte && matches(rest, text)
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
