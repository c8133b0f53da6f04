//! Removes the parts of a key or a path that differ from run to run.

const DATABASE_MARK: &str = "@db";

/// The name of a key that has to be told from one with the same name in another database, such as `stock@db1`.
pub fn in_database(key: &str, database: u32) -> String {
    format!("{key}{DATABASE_MARK}{database}")
}

/// Replaces numbers, UUIDs and hex, base32 and base64 tokens by `?`: `lock:order:17` gives `lock:order:?`.
/// The ending of [`in_database`] stays.
pub fn shape(text: &str) -> String {
    if let Some((key, database)) =
        text.rsplit_once(DATABASE_MARK).and_then(|it| Some((it.0, it.1.parse().ok()?)))
    {
        return in_database(&shape(key), database);
    }
    // A slash belongs to the base64 alphabet, but in a path it always separates.
    let joiners = if text.starts_with('/') { "-_+=" } else { "-_+=/" };
    let mut shaped = String::new();
    for (run, is_inside) in runs(text, |c| c.is_ascii_alphanumeric() || joiners.contains(c)) {
        let (before, token, after) = split_plain_words(run);
        if is_inside && token.len() >= 16 && is_base64(token) {
            shaped.push_str(before);
            push_mark(&mut shaped);
            shaped.push_str(after);
        } else {
            runs(run, |c| c.is_ascii_alphanumeric()).for_each(|(word, _)| push_word(&mut shaped, word));
        }
    }
    shaped
}

/// Splits the text wherever the result of the test changes, and returns each part with that result.
fn runs(mut text: &str, test: impl Fn(char) -> bool) -> impl Iterator<Item = (&str, bool)> {
    std::iter::from_fn(move || {
        let result = test(text.chars().next()?);
        let run;
        (run, text) = text.split_at(text.find(|c| test(c) != result).unwrap_or(text.len()));
        Some((run, result))
    })
}

/// Splits off the lower-case words at both ends, such as the `ch_` of `ch_3MmlLrLkdIwHu7ix`.
fn split_plain_words(run: &str) -> (&str, &str, &str) {
    const SEPARATORS: [char; 4] = ['-', '_', '/', '='];
    let plain = |word: &str, min| {
        (word.len() >= min && word.bytes().all(|byte| byte.is_ascii_lowercase())).then_some(word.len() + 1)
    };
    let start = run.split(SEPARATORS).map_while(|word| plain(word, 2)).sum::<usize>().min(run.len());
    let (before, rest) = run.split_at(start);
    let tail = rest.rsplit(SEPARATORS).map_while(|word| plain(word, 4)).sum();
    let (token, after) = rest.split_at(rest.len().saturating_sub(tail));
    (before, token, after)
}

/// Whether the text mixes capitals and small letters, but not as names in camel case do.
fn is_base64(text: &str) -> bool {
    let is_mixed = |word: &str| {
        word.contains(|c: char| c.is_ascii_lowercase())
            && word.chars().skip(1).any(|c| c.is_ascii_uppercase())
    };
    let letters = text.bytes().filter(u8::is_ascii_alphabetic).count();
    // In a name, most letters are in long runs. Shorter runs count too if no two capitals are adjacent.
    let has_capital_pair = text.as_bytes().windows(2).any(|pair| pair.iter().all(u8::is_ascii_uppercase));
    let min = if has_capital_pair { 3 } else { 2 };
    let in_runs: usize =
        text.split(|c: char| !c.is_ascii_lowercase()).map(str::len).filter(|size| *size >= min).sum();
    text.split(|c: char| !c.is_ascii_alphanumeric()).any(is_mixed) && in_runs * 5 < letters * 3
}

fn push_word(shaped: &mut String, word: &str) {
    let parts = || runs(word, |c| c.is_ascii_digit());
    let numbers = parts().filter(|(_, is_number)| *is_number).count();
    let is_hex = word.bytes().all(|byte| byte.is_ascii_hexdigit())
        && (word.len() >= 8 || word.len() >= 4 && (numbers > 0 || shaped.ends_with("?-")));
    let is_one_case = word.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit())
        || numbers > 0 && word.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit());
    let is_token = word.len() >= 16 && is_one_case || word.len() >= 8 && (numbers >= 2 || is_base64(word));
    if is_hex || is_token {
        push_mark(shaped);
    } else if word.starts_with('v') && word.len() == 2 {
        // The version of an API, as in `/v1/charges`.
        shaped.push_str(word);
    } else {
        parts()
            .for_each(|(part, is_number)| if is_number { push_mark(shaped) } else { shaped.push_str(part) });
    }
}

/// Appends `?`. The parts of a UUID, a date or a decimal number share one mark.
fn push_mark(shaped: &mut String) {
    if shaped.ends_with("?-") || shaped.ends_with("?.") {
        shaped.pop();
    } else {
        shaped.push('?');
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn varying_parts_are_replaced() {
        for (text, shaped) in [
            ("lock:order:17", "lock:order:?"),
            ("order:17@db2", "order:?@db2"),
            ("celery-task-meta-123e4567-abcd-12d3-a456-426614174000", "celery-task-meta-?"),
            ("/v1/charges/ch_3MmlLrLkdIwHu7ix0snN0B15/refunds", "/v1/charges/ch_?/refunds"),
            ("job:01ARZ3NDEKTSV4RRFFQ69G5FAV:lock", "job:?:lock"),
            ("token:q3Zr/8Kx+Tb0aW9uLmNvbQ==", "token:?"),
            ("token:Drmhze6EPcv0fN_81Bj-nA", "token:?"),
            ("été:2026-01-02:user7:1.5:a3f9c1", "été:?:user?:?:?"),
        ] {
            assert_eq!(shape(text), shaped);
        }
    }

    #[test]
    fn names_stay() {
        for text in
            ["", "bull:mail:stalled-check", "/getUserProfileById", "LOCK_ORDER_item", "feed:SendEmailJob"]
        {
            assert_eq!(shape(text), text);
        }
    }
}
