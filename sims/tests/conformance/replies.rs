//! A minimal parser for Redis replies (RESP), used to compare the model's output with the real server's.

/// A parsed Redis reply: its header line, and its string content or nested replies.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Reply<'a> {
    line: &'a [u8],
    text: &'a [u8],
    items: Vec<Reply<'a>>,
}

/// Parses one Redis reply from the start of `bytes`, and advances past it. `None` if the reply is incomplete.
fn take<'a>(bytes: &mut &'a [u8]) -> Option<Reply<'a>> {
    let end = bytes.windows(2).position(|pair| pair == b"\r\n")?;
    let line = &bytes[..end];
    *bytes = &bytes[end + 2..];
    let length: i64 = std::str::from_utf8(&line[1..]).ok().and_then(|text| text.parse().ok()).unwrap_or(0);
    let length = usize::try_from(length).unwrap_or(0);
    let (text, count) = match line[0] {
        b'$' | b'=' if !line.ends_with(b"-1") => {
            let text = bytes.get(..length)?;
            *bytes = bytes.get(length + 2..)?;
            (text, 0)
        }
        b'*' | b'~' | b'>' => (&[][..], length),
        b'%' => (&[][..], 2 * length),
        _ => (&[][..], 0),
    };
    let items = (0..count).map(|_| take(bytes)).collect::<Option<Vec<_>>>()?;
    Some(Reply { line, text, items })
}

fn all(mut bytes: &[u8]) -> Vec<Reply<'_>> {
    std::iter::from_fn(|| take(&mut bytes)).collect()
}

/// Number of replies in these bytes.
pub fn count(bytes: &[u8]) -> usize {
    all(bytes).len()
}

/// Length of the first reply, in bytes.
pub fn length_of_first(bytes: &[u8]) -> usize {
    let mut rest = bytes;
    take(&mut rest).map_or(0, |_| bytes.len() - rest.len())
}

/// Whether the elements of the command's reply have no order in Redis.
pub fn is_unordered(name: &str) -> bool {
    const UNORDERED: [&str; 11] = [
        "KEYS",
        "SCAN",
        "SSCAN",
        "PUBSUB",
        "SMEMBERS",
        "SINTER",
        "SUNION",
        "SDIFF",
        "SPOP",
        "SRANDMEMBER",
        "EXEC",
    ];
    UNORDERED.contains(&name.to_ascii_uppercase().as_str())
}

/// Whether each client got the same bytes, or, for an unordered reply, the same elements.
pub fn are_equal(left: &[Vec<u8>], right: &[Vec<u8>], is_unordered: bool) -> bool {
    fn sort(reply: &mut Reply<'_>) {
        reply.items.iter_mut().for_each(sort);
        reply.items.sort();
    }
    let sorted = |bytes: &Vec<u8>| {
        let mut replies = all(bytes);
        replies.iter_mut().for_each(sort);
        format!("{replies:?}")
    };
    left == right || is_unordered && left.iter().map(sorted).eq(right.iter().map(sorted))
}
