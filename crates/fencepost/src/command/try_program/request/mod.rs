//! Reads requests: the text of `--request`, which has the options of curl, and the files of `--session`.

mod arguments;
mod body;
mod curl;
mod har;
mod hosts;
mod message;
mod session;
mod utf16;
pub(super) mod words;

pub(in crate::command::try_program) use session::session_file;

use super::options::Options;
use super::test_setup::shell;
use curl::Curl;
use fencepost_sweep::Refused;
use fencepost_try::testbed::Work;

const EXAMPLE: &str = "a request looks like `POST /buy`, or `POST /buy -H 'Cookie: user=1' -d item=7`";

/// The work of each copy. The requests are dealt out in turns.
pub(super) fn work(options: &Options, copies: usize) -> Result<Vec<Work>, Refused> {
    let requests = options.request.iter().map(|text| {
        request(text, options)
            .map_err(|why| Refused::bad(format!("`{text}` is not a valid request: {why}"), EXAMPLE))
    });
    let commands = options.send.iter().map(|command| Ok(Work::Send(shell(command))));
    let all = requests.chain(commands).collect::<Result<Vec<_>, _>>()?;
    if let Some(option) = options.first_set(&["header", "data"]).filter(|_| options.request.is_empty()) {
        return Err(Refused::bad(format!("`--{option}` needs `--request`"), EXAMPLE));
    }
    match all.len() {
        0 => Ok(vec![Work::Run; copies]),
        count if count <= copies => Ok(all.into_iter().cycle().take(copies).collect()),
        count => Err(Refused::bad(
            format!("{count} requests need {count} copies"),
            format!("type `--copies {count}`"),
        )),
    }
}

fn request(text: &str, options: &Options) -> Result<Work, String> {
    let curl = Curl::read(words::of_request(text)?)?;
    let may_be_misquoted = !curl.has_raw_body();
    let exchange = curl.exchange(&options.header, options.data.as_deref())?;
    let request = &exchange.request;
    if may_be_misquoted
        && !request.body.is_empty()
        && message::media_type(&request.headers) == "application/json"
        && serde_json::from_slice::<serde_json::Value>(&request.body).is_err()
    {
        return Err(
            "its body is not JSON; quotes work as in a shell, so put the whole body in quotes".to_owned()
        );
    }
    Ok(Work::of(&exchange))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sent(text: &str, options: &Options) -> String {
        let Work::Request { request, host, .. } = request(text, options).unwrap() else { panic!("{text}") };
        String::from_utf8(request.encode(host.as_deref().unwrap_or("service"))).unwrap()
    }

    #[test]
    fn a_request_is_read_as_people_write_it() {
        let none = Options::default();
        assert!(sent("post /buy?item=é", &none).starts_with("POST /buy?item=%C3%A9 HTTP/1.1"));
        assert!(sent("/stock", &none).starts_with("GET /stock "));
        let pasted = sent(r#"curl -sS -X PUT http://shop.test:8000/a --json '{"n": 1}' -b user=1"#, &none);
        for part in [
            "PUT /a ",
            "shop.test:8000",
            "Type: application/json",
            "Accept: application/json",
            "Cookie: user=1",
            "\r\n\r\n{\"n\": 1}",
        ] {
            assert!(pasted.contains(part), "{part}: {pasted}");
        }
    }

    #[test]
    fn its_own_header_and_body_win() {
        let options = Options {
            header: vec!["A: 1".into(), "B: 1".into()],
            data: Some("all".into()),
            ..Options::default()
        };
        let own = sent("POST / -H 'a: 2' -d own", &options);
        assert!(
            own.contains("a: 2") && own.contains("B: 1") && !own.contains("A: 1") && own.ends_with("own"),
            "{own}"
        );
        assert!(sent("/", &options).starts_with("POST ") && sent("/", &options).ends_with("all"));
    }

    #[test]
    fn a_wrong_request_is_refused_with_its_cause() {
        for (text, cause) in [
            ("POST", "begin with `/`"),
            ("POST buy", "begin with `/`"),
            ("POST /buy {}", "after `-d`"),
            ("POST /buy -d 'x", "quote"),
            (r#"POST /buy --json {"n":1}"#, "not JSON"),
            ("/buy -H nothing", "`Name: value`"),
            ("/buy --form a", "`name=value`"),
            ("/buy -F a=b -d c", "both"),
            ("/buy --proxy a", "`--proxy`"),
            ("/buy -H", "needs a value"),
            ("curl ftp://shop.test/a", "HTTP"),
            ("curl /a ;\ncurl /b", "--session"),
            ("/buy -d @missing.json", "cannot be read"),
            ("", "no path"),
        ] {
            let error = request(text, &Options::default()).unwrap_err();
            assert!(error.contains(cause), "{text}: {error}");
        }
    }

    #[test]
    fn the_short_form_is_not_a_shell_command() {
        let request = sent("POST /buy?a=1&b=$2;c\n -H 'Empty:' -H A:1 -H a:2 # why", &Options::default());
        assert!(request.starts_with("POST /buy?a=1&b=$2;c HTTP"), "{request}");
        assert!(request.ends_with("Empty: \r\na: 2\r\n\r\n"), "{request}");
    }

    #[test]
    fn every_browser_gives_the_same_request() {
        let expected = "POST /a?b[]=%20 HTTP/1.1\r\nHost: shop.test\r\nAccept: */*\r\nConnection: close\r\n\
            Content-Length: 18\r\nContent-Type: text/plain\r\nCookie: a=%41\r\nEmpty: \r\n\
            X-Forwarded-Proto: https\r\n\r\n@\"it's\" \\ é!\n& ok";
        let chrome = r#"curl 'https://shop.test/a?b\[\]=%20' \
  -H 'Content-Type: text/plain' \
  -b 'a=%41' \
  -H 'Empty;' \
  --data-raw $'@"it\'s" \\ é\u0021\n& ok' \
  --insecure ;"#;
        let firefox = r#"curl 'https://shop.test/a?b[]=%20' --globoff --compressed -X POST -H 'Content-Type: text/plain' -H 'Connection: keep-alive' -H 'Cookie: a=%41' -H 'TE: trailers' -H 'Empty;' --data-raw $'@"it\'s" \\ \xc3\xa9\041\n& ok'"#;
        let safari = r#"curl 'https://shop.test:443/a?b\[\]=%20#top' \
-X 'POST' \
-H 'Content-Type: text/plain' \
-H 'Content-Length: 3' \
-H 'Cookie: a=%41' \
-H 'Empty;' \
--data-raw $'@"it\'s" \\ \u00e9!\n& ok'"#;
        let cmd = r#"curl ^"https://shop.test/a?b^\[^\]=^%^20^" ^
  -H ^"Content-Type: text/plain^" ^
  -b ^"a=^%^41^" ^
  -H ^"Empty;^" ^
  --data-raw ^"^@^\^"it's^\^" ^\^\ ^é^!^

^& ok^" &"#;
        let old_cmd = r#"curl.exe "https://shop.test/a?b[]="%"20" -g -H "Content-Type: text/plain" -H "Cookie: a="%"41" -H "Empty;" --data-raw "@""it's"" \\ é!"^

"& ok""#;
        for text in [chrome, firefox, safari, cmd, old_cmd] {
            for text in [text.to_owned(), text.replace('\n', "\r\n")] {
                assert_eq!(sent(&text, &Options::default()), expected, "{text}");
            }
        }
    }

    #[test]
    fn a_form_that_went_through_cmd_gets_its_line_breaks_back() {
        let text = "curl ^\"http://a.test/^\" -H ^\"Content-Type: multipart/form-data; boundary=b^\" \
                    --data-raw ^\"--b^\n\nA: 1^\n\n^\n\nx^\n\n--b--^\n\n^\"";
        assert!(sent(text, &Options::default()).ends_with("\r\n\r\n--b\r\nA: 1\r\n\r\nx\r\n--b--\r\n"));
    }
}
