//! Reads requests: the text of `--request`, which has the options of curl, and the files of `--session`.

mod arguments;
mod body;
mod curl;
mod har;
mod hosts;
mod message;
mod session;
pub(super) mod words;

pub use session::session_file;

use curl::Curl;
use fencepost_wire::http::Exchange;

/// Reads the text of `--request`. Its own headers and body win over `headers` and `data`.
pub fn request(text: &str, headers: &[String], data: Option<&str>) -> Result<Exchange, String> {
    let curl = Curl::read(words::of_request(text)?)?;
    let may_be_misquoted = !curl.has_raw_body();
    let exchange = curl.exchange(headers, data)?;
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
    Ok(exchange)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sent(text: &str) -> String {
        sent_with(text, &[], None)
    }

    fn sent_with(text: &str, headers: &[String], data: Option<&str>) -> String {
        let Exchange { request, host, .. } = request(text, headers, data).unwrap();
        String::from_utf8(request.encode(host.as_deref().unwrap_or("service"))).unwrap()
    }

    #[test]
    fn a_request_is_read_as_people_write_it() {
        assert!(sent("post /buy?item=é").starts_with("POST /buy?item=%C3%A9 HTTP/1.1"));
        assert!(sent("/stock").starts_with("GET /stock "));
        let pasted = sent(r#"curl -sS -X PUT http://shop.test:8000/a --json '{"n": 1}' -b user=1"#);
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
        let sent = |text| sent_with(text, &["A: 1".into(), "B: 1".into()], Some("all"));
        let own = sent("POST / -H 'a: 2' -d own");
        assert!(
            own.contains("a: 2") && own.contains("B: 1") && !own.contains("A: 1") && own.ends_with("own"),
            "{own}"
        );
        assert!(sent("/").starts_with("POST ") && sent("/").ends_with("all"));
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
            let error = request(text, &[], None).unwrap_err();
            assert!(error.contains(cause), "{text}: {error}");
        }
    }

    #[test]
    fn the_short_form_is_not_a_shell_command() {
        let request = sent("POST /buy?a=1&b=$2;c\n -H 'Empty:' -H A:1 -H a:2 # why");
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
                assert_eq!(sent(&text), expected, "{text}");
            }
        }
    }

    #[test]
    fn a_form_that_went_through_cmd_gets_its_line_breaks_back() {
        let text = "curl ^\"http://a.test/^\" -H ^\"Content-Type: multipart/form-data; boundary=b^\" \
                    --data-raw ^\"--b^\n\nA: 1^\n\n^\n\nx^\n\n--b--^\n\n^\"";
        assert!(sent(text).ends_with("\r\n\r\n--b\r\nA: 1\r\n\r\nx\r\n--b--\r\n"));
    }
}
