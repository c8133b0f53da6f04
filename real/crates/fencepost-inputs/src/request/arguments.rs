//! Splits the words of a curl command into options and operands.

use super::words::Word;

/// Options that shape the request and take a value, each with its letter if it has one.
const WITH_VALUE: &str = "X:request H:header d:data data-ascii data-raw data-binary data-urlencode json F:form \
    form-string b:cookie u:user oauth2-bearer A:user-agent e:referer r:range T:upload-file url url-query";
/// Options that shape the request and take no value.
const SWITCHES: &str = "G:get I:head g:globoff";
/// Options that only change how curl connects, or what it does with the response.
const IGNORED_WITH_VALUE: &str = "o:output output-dir w:write-out D:dump-header c:cookie-jar m:max-time \
    connect-timeout retry retry-delay retry-max-time max-redirs max-filesize limit-rate keepalive-time \
    expect100-timeout y:speed-time Y:speed-limit resolve connect-to noproxy cacert capath E:cert cert-type key \
    key-type ciphers tls-max proto proto-redir stderr trace trace-ascii";
const IGNORED_SWITCHES: &str = "s:silent S:show-error i:include show-headers v:verbose f:fail fail-with-body \
    fail-early L:location location-trusted post301 post302 post303 k:insecure compressed N:buffer \
    #:progress-bar progress-meter O:remote-name J:remote-header-name create-dirs 0:http1.0 http1.1 http2 \
    http2-prior-knowledge http3 4:ipv4 6:ipv6 tlsv1 tlsv1.2 tlsv1.3 ssl-no-revoke keepalive tcp-nodelay \
    path-as-is raw basic q:disable retry-connrefused retry-all-errors trace-time";

/// An option by its long name, with its value. The name of an operand is `url`.
pub(super) type Argument = (&'static str, Word);

/// The long name of an option such as `-H` or `--header`, and whether it takes a value.
fn find(option: &str) -> Option<(&'static str, bool)> {
    let tables =
        [(WITH_VALUE, true), (IGNORED_WITH_VALUE, true), (SWITCHES, false), (IGNORED_SWITCHES, false)];
    tables.into_iter().find_map(|(table, takes_value)| {
        table.split_whitespace().find_map(|entry| {
            let (letter, name) = entry.split_once(':').unwrap_or(("", entry));
            let is_meant = match option.strip_prefix("--") {
                Some(long) => {
                    long == name || table == IGNORED_SWITCHES && long.strip_prefix("no-") == Some(name)
                }
                None => !letter.is_empty() && option.strip_prefix('-') == Some(letter),
            };
            is_meant.then_some((name, takes_value))
        })
    })
}

pub(super) fn takes_value(word: &[u8]) -> bool {
    str::from_utf8(word).ok().and_then(find).is_some_and(|(_, takes_value)| takes_value)
}

pub(super) fn read(mut words: impl Iterator<Item = Word>) -> Result<Vec<Argument>, String> {
    let mut arguments = Vec::new();
    while let Some(word) = words.next() {
        let mut add = |option: &str, joined: Option<&[u8]>| {
            let (name, takes_value) = find(option).ok_or_else(|| {
                format!("the option `{option}` is not supported; `--send` runs curl itself, with any option")
            })?;
            let value = match takes_value {
                true => joined.map(<[u8]>::to_vec).or_else(|| words.next()),
                false => Some(Word::new()),
            };
            arguments.push((name, value.ok_or_else(|| format!("`{option}` needs a value"))?));
            Ok::<bool, String>(takes_value)
        };
        match &word[..] {
            b"--" => arguments.extend(words.by_ref().map(|word| ("url", word))),
            [b'-', b'-', ..] => {
                let (option, joined) = split_at(&word, b'=').map_or((&word[..], None), |(a, b)| (a, Some(b)));
                add(&String::from_utf8_lossy(option), joined)?;
            }
            [b'-', letters @ ..] if !letters.is_empty() => {
                for (index, letter) in letters.iter().enumerate() {
                    let rest = Some(&letters[index + 1..]).filter(|rest| !rest.is_empty());
                    if add(&format!("-{}", char::from(*letter)), rest)? {
                        break;
                    }
                }
            }
            // This is left of a continuation line that was pasted as one line.
            b" " => {}
            _ => arguments.push(("url", word)),
        }
    }
    Ok(arguments)
}

/// The parts before and after the first `separator`.
pub(super) fn split_at(bytes: &[u8], separator: u8) -> Option<(&[u8], &[u8])> {
    let index = bytes.iter().position(|byte| *byte == separator)?;
    Some((&bytes[..index], &bytes[index + 1..]))
}
