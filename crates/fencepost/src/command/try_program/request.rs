//! Reads the text of `--request`: a method and a path, with the options that curl would take.

use super::options::Options;
use super::test_setup::shell;
use clap::Parser;
use fencepost_explore::Refused;
use fencepost_try::testbed::Work;
use fencepost_wire::http::ServiceRequest;

const EXAMPLE: &str = "a request looks like `POST /buy`, or `POST /buy -H 'Cookie: user=1' -d item=7`";

#[derive(Debug, Parser)]
#[command(no_binary_name = true, disable_help_flag = true)]
struct Curl {
    /// The method, if there is one, and the path or URL.
    words: Vec<String>,
    #[arg(short = 'X', long)]
    request: Option<String>,
    #[arg(short = 'H', long)]
    header: Vec<String>,
    #[arg(short, long, aliases = ["data-raw", "data-binary"], allow_hyphen_values = true)]
    data: Vec<String>,
    #[arg(long)]
    json: Option<String>,
    #[arg(short = 'b', long)]
    cookie: Option<String>,
    /// Options that only change what curl prints.
    #[arg(short, long, short_aliases = ['S', 'i', 'v', 'f'], action = clap::ArgAction::Count)]
    silent: u8,
}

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
    let words = shlex::split(text).ok_or("a quote is not closed")?;
    let words = words.into_iter().enumerate().filter(|(index, word)| (*index, word.as_str()) != (0, "curl"));
    let curl = Curl::try_parse_from(words.map(|(_, word)| word)).map_err(|error| {
        error.to_string().lines().next().unwrap_or_default().trim_start_matches("error: ").to_owned()
    })?;
    let (method, url) = match &curl.words[..] {
        [url] => (curl.request.as_ref(), url),
        [method, url] if method.chars().all(|letter| letter.is_ascii_alphabetic()) => (Some(method), url),
        [] => return Err("it has no path".to_owned()),
        _ => return Err("it has more than a method and a path; a body comes after `-d`".to_owned()),
    };
    let (host, target) = split_url(url)?;
    let mut headers = Vec::new();
    let cookie = curl.cookie.map(|cookie| format!("Cookie: {cookie}"));
    let json = ["Content-Type", "Accept"]
        .map(|name| curl.json.as_ref().map(|_| format!("{name}: application/json")));
    for header in options.header.iter().chain(json.iter().flatten()).chain(&cookie).chain(&curl.header) {
        let parts =
            header.split_once(':').filter(|(name, _)| !name.contains(' ') && !header.contains(['\r', '\n']));
        let (name, value) = parts.ok_or_else(|| format!("the header `{header}` is not `Name: value`"))?;
        headers.retain(|(other, _): &(String, String)| !other.eq_ignore_ascii_case(name));
        headers.push((name.to_owned(), value.trim().to_owned()));
    }
    let own: Vec<&String> = curl.data.iter().chain(&curl.json).collect();
    let pieces = if own.is_empty() { options.data.iter().collect() } else { own };
    let body = pieces.iter().map(|piece| read_body(piece)).collect::<Result<Vec<_>, _>>()?.join(&b'&');
    let is_json = |(name, value): &(String, String)| {
        name.eq_ignore_ascii_case("content-type") && value.split(';').next() == Some("application/json")
    };
    if !body.is_empty()
        && headers.iter().any(is_json)
        && serde_json::from_slice::<serde_json::Value>(&body).is_err()
    {
        return Err(
            "its body is not JSON; quotes work as in a shell, so put the whole body in quotes".to_owned()
        );
    }
    let method = method
        .map_or(if pieces.is_empty() { "GET" } else { "POST" }.to_owned(), |it| it.to_ascii_uppercase());
    let port = host.as_ref().and_then(|host| host.rsplit_once(':')?.1.parse().ok());
    Ok(Work::Request { request: ServiceRequest { method, target, headers, body }, host, port })
}

/// Splits a URL or a path into the host with its port, if there is one, and the path with its query.
fn split_url(url: &str) -> Result<(Option<String>, String), String> {
    if url.starts_with("https://") {
        return Err("the service gets plain HTTP, as from a load balancer, so type `http://`".to_owned());
    }
    let rest = url.strip_prefix("http://").unwrap_or(url);
    let (host, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    if rest == url && !host.is_empty() && !host.contains([':', '.']) && host != "localhost" {
        return Err("its path has to begin with `/`".to_owned());
    }
    let encode = |byte: u8| {
        if byte.is_ascii_graphic() { char::from(byte).to_string() } else { format!("%{byte:02X}") }
    };
    let target = if path.is_empty() { "/".to_owned() } else { path.bytes().map(encode).collect() };
    Ok(((!host.is_empty()).then(|| host.to_owned()), target))
}

fn read_body(text: &str) -> Result<Vec<u8>, String> {
    match text.strip_prefix('@') {
        Some(file) => std::fs::read(file).map_err(|error| format!("`{file}` cannot be read: {error}")),
        None => Ok(text.as_bytes().to_vec()),
    }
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
            ("/buy --form a=b", "--form"),
            ("/buy -d @missing.json", "cannot be read"),
            ("", "no path"),
        ] {
            let error = request(text, &Options::default()).unwrap_err();
            assert!(error.contains(cause), "{text}: {error}");
        }
    }
}
