//! Splits the data of the Redis protocol, versions 2 and 3, into messages.

/// The length of the first complete message in the bytes; `None` if it is not complete yet.
///
/// Anything that is not a message of the protocol counts as one line.
pub fn length(bytes: &[u8]) -> Option<usize> {
    let line = bytes.windows(2).position(|pair| pair == b"\r\n")? + 2;
    let number = || std::str::from_utf8(&bytes[1..line - 2]).ok()?.parse::<i64>().ok();
    match bytes[0] {
        b'$' | b'=' | b'!' => match number() {
            Some(size @ 0..) => {
                let end = line + size as usize + 2;
                (end <= bytes.len()).then_some(end)
            }
            _ => Some(line),
        },
        b'*' | b'~' | b'>' => messages(bytes, line, number()),
        b'%' => messages(bytes, line, number().map(|pairs| pairs * 2)),
        // A RESP3 attribute map precedes the message that it annotates, so read one more element.
        b'|' => messages(bytes, line, number().map(|pairs| pairs * 2 + 1)),
        _ => Some(line),
    }
}

/// The end of `count` messages that begin at `from`; `None` if they are not complete yet.
fn messages(bytes: &[u8], from: usize, count: Option<i64>) -> Option<usize> {
    (0..count.unwrap_or(0).max(0)).try_fold(from, |at, _| Some(at + length(&bytes[at..])?))
}

pub fn take(buffer: &mut Vec<u8>) -> Vec<Vec<u8>> {
    let mut taken = Vec::new();
    while let Some(end) = length(buffer) {
        let rest = buffer.split_off(end);
        taken.push(std::mem::replace(buffer, rest));
    }
    taken
}

/// Splits an encoded Redis command into its name and arguments.
pub fn words(command: &[u8]) -> Vec<Vec<u8>> {
    if command.first() != Some(&b'*') {
        return command.trim_ascii().split(|byte| *byte == b' ').map(<[u8]>::to_vec).collect();
    }
    let Some(line) = command.windows(2).position(|pair| pair == b"\r\n") else { return Vec::new() };
    let (mut words, mut at) = (Vec::new(), line + 2);
    while let Some(size) = command.get(at..).filter(|rest| !rest.is_empty()).and_then(length) {
        let word = &command[at..at + size];
        let head = word.windows(2).position(|pair| pair == b"\r\n").map_or(size, |head| head + 2);
        words.push(word[head..size.saturating_sub(2).max(head)].to_vec());
        at += size;
    }
    words
}

/// The name of a command in capitals; empty if it has no words.
pub fn name(words: &[Vec<u8>]) -> Vec<u8> {
    words.first().map(|name| name.to_ascii_uppercase()).unwrap_or_default()
}

/// The number in an integer reply; `None` for any other reply.
pub fn integer(reply: &[u8]) -> Option<i64> {
    std::str::from_utf8(reply).ok()?.strip_prefix(':')?.trim_end().parse().ok()
}

/// Encodes a command as clients send it.
pub fn command(words: &[&[u8]]) -> Vec<u8> {
    let mut bytes = format!("*{}\r\n", words.len()).into_bytes();
    for word in words {
        bytes.extend(format!("${}\r\n", word.len()).bytes());
        bytes.extend(*word);
        bytes.extend(b"\r\n");
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_end_where_the_protocol_says() {
        for message in [
            "+OK\r\n",
            "$-1\r\n",
            "$3\r\na\r\n\r\n",
            "*2\r\n:1\r\n*1\r\n$0\r\n\r\n",
            "%1\r\n+a\r\n:1\r\n",
            "|1\r\n+ttl\r\n:9\r\n$1\r\nx\r\n",
            "*-1\r\n",
            "_\r\n",
        ] {
            let bytes = message.as_bytes();
            assert_eq!(length(&[bytes, b"+next\r\n"].concat()), Some(bytes.len()), "{message:?}");
            for part in 0..bytes.len() {
                assert_eq!(length(&bytes[..part]), None, "{part} bytes of {message:?}");
            }
        }
    }

    #[test]
    fn a_command_is_read_as_it_was_written() {
        let written: [&[u8]; 4] = [b"SET", b"a key", b"", b"\r\n$1"];
        let mut buffer = [command(&written), b"PING now\r\n*1\r\n$4\r\nPI".to_vec()].concat();
        let taken: Vec<_> = take(&mut buffer).iter().map(|bytes| words(bytes)).collect();
        assert_eq!(taken, [written.map(<[u8]>::to_vec).to_vec(), vec![b"PING".to_vec(), b"now".to_vec()]]);
        assert_eq!(buffer, b"*1\r\n$4\r\nPI");
    }
}
