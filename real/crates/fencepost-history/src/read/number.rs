//! Parses decimal numbers exactly. A float would lose the last digits of a time.

/// The factor between a number and the integer that stands for it.
pub(super) const SCALE: i128 = 1_000_000_000;

/// Returns a number times [`SCALE`]. It may have an exponent, a decimal comma, and separators between
/// thousands. `None` if it is no number, has more than 20 digits before the point, or looks like `1,234`,
/// which has two meanings.
pub(super) fn scaled(text: &str) -> Option<i128> {
    if let Ok(whole) = text.parse::<i64>() {
        return Some(i128::from(whole) * SCALE);
    }
    if let Some(unsigned) = text.strip_prefix('-') {
        return unsigned_scaled(unsigned).map(|number| -number);
    }
    unsigned_scaled(text.strip_prefix('+').unwrap_or(text))
}

fn unsigned_scaled(text: &str) -> Option<i128> {
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let point = mantissa.rfind(['.', ',']).filter(|at| mantissa.find(&mantissa[*at..=*at]) == Some(*at));
    let (whole, fraction) = point.map_or((mantissa, ""), |at| (&mantissa[..at], &mantissa[at + 1..]));
    if whole.len() <= 3 && !whole.starts_with('0') && fraction.len() == 3 && !mantissa.contains('.') {
        return None;
    }
    let groups = || whole.split([',', '.', ' ', '\'', '_', '\u{a0}', '\u{202f}', '’']);
    let digits = || groups().flat_map(str::bytes).chain(fraction.bytes());
    let count = digits().count();
    if count == 0 || groups().skip(1).any(|group| group.len() != 3) || !digits().all(|it| it.is_ascii_digit())
    {
        return None;
    }
    let before_point = (count - fraction.len()) as i64 + i64::from(exponent.parse::<i16>().ok()?);
    let kept = usize::try_from(before_point + 9).unwrap_or(0);
    let digits = digits().chain(std::iter::repeat(b'0')).take(kept);
    (before_point <= 20).then(|| digits.fold(0, |number, digit| number * 10 + i128::from(digit - b'0')))
}

/// Parses a number that is whole and not negative, such as a token.
pub(super) fn natural(text: &str) -> Option<u64> {
    let whole = || scaled(text).filter(|number| number % SCALE == 0).map(|number| number / SCALE);
    text.parse().ok().or_else(|| match text.split_once([',', '.']) {
        // `1.000` may be one or a thousand, but `1.234` is whole only if the point separates thousands.
        Some((high, "000")) if high.len() <= 3 => None,
        Some((high, low)) if high.len() <= 3 && low.len() == 3 => format!("{high}{low}").parse().ok(),
        _ => u64::try_from(whole()?).ok(),
    })
}

/// Whether a number has so few digits before its exponent that a spreadsheet may have rounded it.
pub(super) fn is_rounded(text: &str) -> bool {
    text.split_once(['E', 'e']).is_some_and(|(digits, exponent)| {
        exponent.parse::<usize>().is_ok_and(|exponent| exponent >= 9 && digits.len() < 11)
    })
}
