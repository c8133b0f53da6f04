//! Tests the readers of session files.

use super::*;
use fencepost_wire::http::WholeResponse;
use serde_json::{Value, json};

fn read(name: &str, content: impl AsRef<[u8]>) -> Result<Option<Vec<Exchange>>, String> {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join(name), content).unwrap();
    std::fs::write(folder.path().join("body.json"), "[7]").unwrap();
    session_file(folder.path().join(name).to_str().unwrap()).map_err(|error| format!("{error:?}"))
}

fn har(entries: &[Value]) -> String {
    json!({"log": {"version": "1.2", "pages": [{"id": "entries"}], "entries": entries}}).to_string()
}

fn entry(method: &str, url: &str) -> Value {
    json!({"request": {"method": method, "url": url}, "response": {"status": 200}})
}

/// An entry for `POST /` with another value at this path of keys.
fn with(path: &str, value: Value) -> Value {
    let mut entry = entry("POST", "http://localhost/");
    *path.split('.').fold(&mut entry, |value, key| &mut value[key]) = value;
    entry
}

fn only(entry: Value) -> Exchange {
    read("a.har", har(&[entry])).unwrap().unwrap().remove(0)
}

fn fields(pairs: &[(&str, &str)]) -> Value {
    pairs.iter().map(|(name, value)| json!({"name": name, "value": value})).collect()
}

fn lines(exchanges: &[Exchange]) -> Vec<String> {
    exchanges.iter().map(|it| format!("{} {}", it.request.method, it.request.target)).collect()
}

#[test]
fn a_command_is_told_from_a_file() {
    for command in ["pytest tests/e2e", "./missing.sh", "replay --from a.har", ".", ""] {
        assert_eq!(session_file(command).unwrap(), None, "{command}");
    }
    assert_eq!(read("smoke.txt", "#!/bin/sh\ncurl localhost/a").unwrap(), None);
    assert!(format!("{:?}", session_file("missing.HAR").unwrap_err()).contains("missing.HAR"));
}

#[cfg(unix)]
#[test]
fn an_executable_file_is_a_command_unless_it_is_a_har_file() {
    use std::os::unix::fs::PermissionsExt;
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o755)).unwrap();
    for (content, is_read) in [("{ curl localhost/a; }".to_owned(), false), (har(&[entry("GET", "/")]), true)]
    {
        std::fs::write(&file, content).unwrap();
        assert_eq!(session_file(file.path().to_str().unwrap()).unwrap().is_some(), is_read);
    }
}

#[test]
fn a_list_has_the_requests_to_the_service() {
    let bash = "# log in\ncurl 'http://localhost:8/a' \\\n  -d 'x\ny' ;\ncurl 'data:image/png;base64,AA' ;\n\n\
                curl https://ads.test/b -d 1 && curl localhost:8/c & curl 'ws://localhost:8/d' # last\n";
    let cmd = "REM log in\r\ncurl ^\"http://localhost:8/a^\" ^\r\n  -d ^\"x^\r\n\r\ny^\" &\r\n\
               curl ^\"http://localhost:8/c^\"\r\n";
    let wide: Vec<u8> = format!("\u{feff}{cmd}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let spaced = [bash.replace("\\\n", "\\ \n"), cmd.replace(" ^\r", " ^ \r")];
    for list in [bash.as_bytes(), cmd.as_bytes(), &wide, spaced[0].as_bytes(), spaced[1].as_bytes()] {
        let all = read("list", list).unwrap().unwrap();
        assert_eq!(lines(&all), ["POST /a", "GET /c"]);
        assert_eq!((&all[0].request.body[..], &all[0].response), (&b"x\ny"[..], &None));
    }
}

#[test]
fn a_script_is_not_read_as_a_list() {
    for line in
        ["set -e", "curl $URL/a", "curl \"/a/`id`\"", "curl /a | jq", "curl /a -b jar", "curl /a --ntlm"]
    {
        let error = read("a.sh", format!("curl /a -d 'x\n$y' -d \"5$\"\n{line}")).unwrap_err();
        assert!(error.contains("line 3") && error.contains("--session 'sh "), "{error}");
    }
}

#[test]
fn entries_are_sorted_and_those_that_reached_no_server_are_left_out() {
    let at = |time: &str, mut entry: Value| {
        entry["startedDateTime"] = format!("2025-01-01T{time}").into();
        entry
    };
    let get = |path: &str, value: Value| {
        let mut entry = with(path, value);
        entry["request"]["method"] = "GET".into();
        at("10:00:04Z", entry)
    };
    let all = har(&[
        at("10:00:02.5Z", entry("GET", "http://localhost/second")),
        at("11:00:01.000+01:00", entry("GET", "http://localhost/first")),
        at("10:00:03Z", with("response.status", json!(0))),
        get("response", Value::Null),
        get("response.status", json!(-1)),
        get("response.status", json!(101)),
        get("response.content.mimeType", json!("text/event-stream")),
        get("_fromCache", json!("disk")),
        get("_fetchType", json!("Memory Cache")),
        with("response.headers", fields(&[("Non-Authoritative-Reason", "HSTS")])),
        entry("GET", "data:text/plain,a"),
        at("10:00:05Z", entry("GET", "wss://localhost/live")),
        at("10:00:00Z", entry("POST", "https://ads.test/")),
    ]);
    let all = read("recording", format!("\u{feff}{all}")).unwrap().unwrap();
    assert_eq!(
        lines(&all),
        ["GET /first", "GET /second", "POST /", "GET /", "GET /", "GET /", "GET /", "GET /live"]
    );
    assert!(all[2..5].iter().all(|it| it.response.is_none()));
    assert!(all[5..].iter().all(|it| it.response.as_ref().is_some_and(WholeResponse::is_endless)));
    let untimed =
        har(&[at("10:00:02Z", entry("GET", "/a")), entry("GET", "/b"), at("10:00:01Z", entry("GET", "/c"))]);
    assert_eq!(lines(&read("a.har", untimed).unwrap().unwrap()), ["GET /a", "GET /b", "GET /c"]);
}

#[test]
fn the_headers_of_http2_become_those_of_http1() {
    let sent = [(":path", "/"), ("cookie", "a=1"), ("content-length", "9"), ("cookie", "b=2")];
    assert_eq!(
        only(with("request.headers", fields(&sent))).request.headers,
        [("Cookie".into(), "a=1; b=2".into())]
    );
    assert_eq!(only(with("request.cookies", fields(&[("a", "1")]))).request.headers[0].1, "a=1");
    let first = "a=1; Expires=Wed, 01 Jan 2031 00:00:00 GMT; Path=/";
    for separator in ["\n", ", "] {
        let joined = fields(&[(":status", "200"), ("Set-Cookie", &format!("{first}{separator}b=2"))]);
        let headers = only(with("response.headers", joined)).response.unwrap().headers;
        assert_eq!(headers, [first, "b=2"].map(|value| ("set-cookie".to_owned(), value.to_owned())));
    }
}

#[test]
fn the_body_of_a_request_has_many_forms() {
    let body = |data: Value| String::from_utf8(only(with("request.postData", data)).request.body).unwrap();
    assert_eq!(body(json!({"text": "a=%40", "params": fields(&[("a", "@")])})), "a=%40");
    assert_eq!(body(json!({"text": "", "params": fields(&[("a", "@ 1"), ("b", "%41")])})), "a=%40+1&b=%2541");
    assert_eq!(body(json!({"params": fields(&[("a", "%40+1")])})), "a=%40+1");
    assert_eq!(body(json!({"text": "YWI=", "encoding": "base64"})), "ab");
    assert_eq!(body(json!({"_file": "body.json"})), "[7]");
    let form = body(json!({"mimeType": "multipart/form-data", "params": [{"name": "a", "fileName": "b"}]}));
    assert!(form.contains("name=\"a\"; filename=\"b\"\r\n\r\n\r\n--"), "{form}");
}

#[test]
fn only_the_beginning_of_a_text_response_is_kept() {
    let body = |content: Value| only(with("response.content", content)).response.unwrap().body;
    let long = "YWFh\n".repeat(WholeResponse::MAX_BODY);
    let decoded =
        body(json!({"mimeType": "application/json; charset=utf-8", "text": long, "encoding": "base64"}));
    assert!(decoded == vec![b'a'; WholeResponse::MAX_BODY]);
    for (media_type, length) in [("text/html", 1), ("text/javascript", 0), ("image/svg+xml", 0)] {
        assert_eq!(body(json!({"mimeType": media_type, "text": "a"})).len(), length);
    }
    let half = har(&[with("response.content", json!({"mimeType": "text/html", "text": "HALF"}))]);
    assert!(read("a.har", half.replace("HALF", r"\ud83d")).is_ok());
}

#[test]
fn a_wrong_file_is_refused_with_the_place_and_the_cause() {
    let good = entry("GET", "/");
    let whole = har(&[good.clone(), good.clone()]);
    for (name, content, cause) in [
        ("a.har", whole[..whole.rfind("method").unwrap()].to_owned(), "entry 2: the file is cut short"),
        ("a.har", har(&[good.clone(), json!({})]), "entry 2: missing field `request`"),
        ("a.har", har(&[entry("A B", "/")]), "entry 1: `A B` is not a method"),
        ("a.har", format!("{whole}{whole}"), "trailing characters"),
        ("a.har", har(&[]), "no HTTP request"),
        ("a.har", "<html>".to_owned(), "as a HAR file does"),
        ("a.json", r#"{"item": []}"#.to_owned(), "no `log.entries`"),
        ("a.har", har(&vec![good; MAX_REQUESTS + 1]), "the limit is 10000 requests"),
        ("a.txt", "curl /a\n\ncurl '/b".to_owned(), "line 3: a quote is not closed"),
        ("a.txt", String::new(), "no HTTP request"),
    ] {
        let error = read(name, content).unwrap_err();
        assert!(error.contains(name) && error.contains(cause), "{cause}: {error}");
    }
}

#[test]
fn too_many_bytes_are_refused_with_the_limit() {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, "{\"log\"").unwrap();
    file.as_file().set_len((MAX_HAR_MB << 20) + 1).unwrap();
    let error = session_file(file.path().to_str().unwrap()).unwrap_err();
    assert!(format!("{error:?}").contains("501 MB, and the limit is 500 MB"), "{error:?}");

    let (mut budget, mut exchange) = (Budget::default(), Exchange::default());
    exchange.request.body = vec![0; 1 << 20];
    assert_eq!((0..).take_while(|_| budget.spend(&exchange).is_ok()).count(), MAX_KEPT_MB);
}

#[test]
fn bad_bytes_are_refused_only_in_a_request() {
    let latin_1 = |text: &str| Vec::from_iter(text.chars().map(|letter| letter as u8));
    assert!(read("list", latin_1("# café\ncurl localhost/a")).is_ok());
    assert!(read("list", "curl localhost/a -d \u{fffd}").is_ok());
    let error = read("list", latin_1("curl localhost/a\ncurl localhost/b -d café")).unwrap_err();
    assert!(error.contains(&format!("line 2: the command {CAUSE}")), "{error}");

    let recorded = |path, value| read("a.har", latin_1(&har(&[with(path, value)]).replacen('{', "{\n", 1)));
    assert!(recorded("comment", json!("café")).is_ok());
    assert!(recorded("response.content.text", json!("café")).is_ok());
    for (path, value) in
        [("request.postData.text", json!("café")), ("request.headers", fields(&[("a", "café")]))]
    {
        let error = recorded(path, value).unwrap_err();
        assert!(error.contains(CAUSE) && error.contains("line 2"), "{error}");
    }
    assert!(recorded("request.url", json!("http://localhost/café")).unwrap_err().contains("line 2"));
}
