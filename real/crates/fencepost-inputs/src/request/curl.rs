//! Builds the request that a curl command would send.

use super::arguments::{self, Argument};
use super::body::{self, Part};
use super::message::{self, Headers, Url};
use super::words::{self, Word};
use base64::prelude::{BASE64_STANDARD, Engine};
use fencepost_wire::http::Exchange;
use percent_encoding::percent_decode_str;

pub(super) struct Curl {
    arguments: Vec<Argument>,
    /// Whether the text begins with `curl`, and so follows curl in every detail. In the short form `POST /buy`,
    /// the last header of a name wins, `Name:` is an empty header, and `-d @FILE` keeps its line breaks.
    is_command: bool,
}

fn text(bytes: &[u8]) -> String {
    // Firefox writes the characters of Latin-1 as single bytes.
    String::from_utf8(bytes.to_vec()).unwrap_or_else(|_| bytes.iter().copied().map(char::from).collect())
}

impl Curl {
    pub fn read(words: Vec<Word>) -> Result<Curl, String> {
        let mut words = words.into_iter().peekable();
        let is_command = words.next_if(|word| words::is_curl(word)).is_some();
        Ok(Curl { arguments: arguments::read(words)?, is_command })
    }

    fn values(&self, option: &'static str) -> impl Iterator<Item = &[u8]> {
        self.arguments.iter().filter(move |(name, _)| *name == option).map(|(_, value)| &value[..])
    }

    fn last(&self, option: &'static str) -> Option<String> {
        self.values(option).last().map(text)
    }

    fn has(&self, option: &'static str) -> bool {
        self.values(option).next().is_some()
    }

    /// Whether the body is given as browsers give it, so that its quotes are known to be right.
    pub fn has_raw_body(&self) -> bool {
        self.is_command && (self.has("data-raw") || self.has("data-binary"))
    }

    /// Whether cookies come from a file, which an earlier command may write.
    pub fn reads_cookie_file(&self) -> bool {
        self.values("cookie").any(|value| !value.is_empty() && !value.contains(&b'='))
    }

    pub fn has_foreign_url(&self) -> bool {
        self.values("url").any(|url| Url::is_foreign(&text(url)))
    }

    /// The request. Its own headers and body win over the common ones.
    pub fn exchange(&self, common_headers: &[String], common_body: Option<&str>) -> Result<Exchange, String> {
        let (method, mut url) = self.method_and_url()?;
        let mut headers = self.headers(common_headers, &url)?;
        let (mut data, parts, upload) = (self.data()?, self.parts()?, self.values("upload-file").last());
        if [data.is_some(), !parts.is_empty(), upload.is_some()].into_iter().filter(|it| *it).count() > 1 {
            return Err("its body is given both by one of `-d`, `-F` and `-T` and by another".to_owned());
        }
        if let Some(query) = data.take_if(|_| self.has("get")) {
            url.add_query(&query);
        }
        for value in self.values("url-query") {
            let raw = value.strip_prefix(b"+").map(|raw| Ok(raw.to_vec()));
            url.add_query(&raw.unwrap_or_else(|| body::urlencoded_field(value))?);
        }
        let (usual_method, body) = match (data, upload, common_body) {
            _ if self.has("head") => ("HEAD", Vec::new()),
            _ if !parts.is_empty() => ("POST", body::multipart(&parts, &mut headers)),
            (Some(data), ..) if self.has_raw_body() => ("POST", body::with_carriage_returns(data, &headers)),
            (Some(data), ..) => ("POST", data),
            (_, Some(file), _) => ("PUT", body::read_file(file)?),
            (.., Some(common)) if !self.has("get") => ("POST", body::value_or_file(common.as_bytes())?),
            _ => ("GET", Vec::new()),
        };
        url.exchange(method.as_deref().unwrap_or(usual_method), headers, body)
    }

    fn method_and_url(&self) -> Result<(Option<String>, Url), String> {
        let operands: Vec<String> = self.values("url").map(text).collect();
        let (method, url) = match &operands[..] {
            [url] => (self.last("request"), url),
            [method, url] if method.chars().all(|it| it.is_ascii_alphabetic()) => (Some(method.clone()), url),
            [] => return Err("it has no path".to_owned()),
            _ => return Err("it has more than a method and a path; a body comes after `-d`".to_owned()),
        };
        // Without `--globoff`, browsers escape the characters that curl would expand.
        let signs = if self.has("globoff") { "" } else { "[]{}" };
        let mut url =
            signs.chars().fold(url.clone(), |url, it| url.replace(&format!("\\{it}"), &it.to_string()));
        if let Some(file) = self.last("upload-file").filter(|_| url.ends_with('/')) {
            url += file.rsplit('/').next().unwrap_or_default();
        }
        Ok((method, Url::read(&url)?))
    }

    fn headers(&self, common: &[String], url: &Url) -> Result<Headers, String> {
        let mut headers = Headers::new();
        for line in common {
            let (name, value) = split_header(line)?;
            message::set(&mut headers, name, value.unwrap_or_default());
        }
        let in_url = url.user.as_ref().map(|user| percent_decode_str(user).decode_utf8_lossy().into_owned());
        let user =
            self.last("user").or(in_url).map(|user| if user.contains(':') { user } else { user + ":" });
        let json = self.has("json").then(|| "application/json".to_owned());
        for (name, value) in [
            ("Authorization", user.map(|user| format!("Basic {}", BASE64_STANDARD.encode(user)))),
            ("Authorization", self.last("oauth2-bearer").map(|token| format!("Bearer {token}"))),
            ("Range", self.last("range").map(|range| format!("bytes={range}"))),
            ("User-Agent", self.last("user-agent")),
            ("Referer", self.last("referer").map(|it| it.trim_end_matches(";auto").to_owned())),
            ("Content-Type", json.clone()),
            ("Accept", json),
        ] {
            value.iter().filter(|it| !it.is_empty()).for_each(|it| message::set(&mut headers, name, it));
        }
        let mut own = Headers::new();
        for (option, value) in &self.arguments {
            match *option {
                "header" => self.add_headers(value, &mut own, &mut headers)?,
                "cookie" if !value.is_empty() => add_cookie(&mut own, &cookies(value)),
                _ => {}
            }
        }
        own.iter().for_each(|(name, _)| message::remove(&mut headers, name));
        headers.extend(own);
        if self.is_command {
            // curl would cut the body into chunks itself.
            message::remove(&mut headers, "transfer-encoding");
        }
        Ok(headers)
    }

    /// Adds the value of one `-H` to `own`. A header that it turns off is removed from `implied`.
    fn add_headers(&self, value: &[u8], own: &mut Headers, implied: &mut Headers) -> Result<(), String> {
        let lines = match value.strip_prefix(b"@") {
            Some(file) => text(&body::read_file(file)?).lines().map(str::to_owned).collect(),
            None => vec![text(value)],
        };
        // Safari copies the pseudo-headers of HTTP/2 too.
        for line in lines.iter().filter(|line| !line.is_empty() && !line.starts_with(':')) {
            match split_header(line)? {
                (name, value) if !self.is_command => message::set(own, name, value.unwrap_or_default()),
                (name, None) => message::remove(implied, name),
                (name, Some(value)) if name.eq_ignore_ascii_case("cookie") => add_cookie(own, value),
                (name, Some(value)) => own.push((name.to_owned(), value.to_owned())),
            }
        }
        Ok(())
    }

    /// The body from `-d` and its relatives; `None` if there is no such option.
    fn data(&self) -> Result<Option<Vec<u8>>, String> {
        let mut data: Option<Vec<u8>> = None;
        for (option, value) in &self.arguments {
            let piece = match *option {
                "data" | "data-ascii" if self.is_command && value.starts_with(b"@") => {
                    body::value_or_file(value)?.into_iter().filter(|byte| !b"\r\n".contains(byte)).collect()
                }
                "data" | "data-ascii" | "data-binary" | "json" => body::value_or_file(value)?,
                "data-raw" => value.clone(),
                "data-urlencode" => body::urlencoded_field(value)?,
                _ => continue,
            };
            let data = data.get_or_insert_default();
            data.extend((!data.is_empty() && *option != "json").then_some(b'&'));
            data.extend(piece);
        }
        Ok(data)
    }

    fn parts(&self) -> Result<Vec<Part>, String> {
        let part = |(option, value): &Argument| match *option {
            "form" => Some(Part::read(value)),
            "form-string" => Some(Part::literal(value)),
            _ => None,
        };
        self.arguments.iter().filter_map(part).collect()
    }
}

/// Splits `Name: value`. The value is `None` for `Name:`, and empty for `Name;`.
fn split_header(line: &str) -> Result<(&str, Option<&str>), String> {
    let parts = match line.split_once(':') {
        Some((name, value)) => Some((name, Some(value.trim()).filter(|value| !value.is_empty()))),
        None => line.trim_end().strip_suffix(';').map(|name| (name, Some(""))),
    };
    parts
        .filter(|(name, _)| !name.contains(' ') && !line.contains(['\r', '\n']))
        .ok_or_else(|| format!("the header `{line}` is not `Name: value`"))
}

/// Adds cookies to the one `Cookie` header that HTTP/1.1 allows.
pub(super) fn add_cookie(headers: &mut Headers, cookie: &str) {
    match headers.iter_mut().find(|(name, _)| name.eq_ignore_ascii_case("cookie")) {
        Some((_, all)) => *all += &format!("; {cookie}"),
        None => headers.push(("Cookie".to_owned(), cookie.to_owned())),
    }
}

/// The cookies of `-b`: the value itself, or those in the file that it names, which `-c` has written.
fn cookies(value: &[u8]) -> String {
    let Some(Ok(jar)) = (!value.contains(&b'=')).then(|| body::read_file(value)) else { return text(value) };
    let cookie = |line: &str| match line.split('\t').collect::<Vec<_>>()[..] {
        [_, _, _, _, _, name, value] => Some(format!("{name}={value}")),
        _ => None,
    };
    text(&jar).lines().filter_map(cookie).collect::<Vec<_>>().join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{Read, Write};
    use std::net::TcpListener;
    use std::process::{Command, Stdio};

    /// The first line, the sorted headers and the body, without what differs between any two clients.
    fn comparable(bytes: &[u8]) -> (Vec<String>, String) {
        let all: String = bytes.iter().copied().map(char::from).collect();
        let boundary = all.split_once("boundary=").and_then(|(_, rest)| rest.lines().next());
        let all = boundary.map_or(all.clone(), |boundary| all.replace(boundary, "BOUNDARY"));
        let (head, body) = all.split_once("\r\n\r\n").unwrap();
        let own = ["User-Agent: curl/", "Connection:", "Content-Length:", "Accept-Encoding:", "Expect:"];
        let lines = head.lines().filter(|line| !own.iter().any(|start| line.starts_with(start)));
        let mut lines: Vec<String> = lines.map(|line| line.trim_end().to_owned()).collect();
        lines.sort();
        (lines, body.to_owned())
    }

    /// The bytes that the real curl sends when bash runs this command.
    fn sent_by_curl(command: &str, listener: &TcpListener) -> Vec<u8> {
        let mut bash = Command::new("bash");
        bash.args(["-c", command]).env("no_proxy", "*").env("LC_ALL", "C.UTF-8");
        let mut child = bash.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        std::thread::scope(|scope| {
            // If curl fails, this connection ends the wait for it.
            scope.spawn(|| {
                if !child.wait().unwrap().success() {
                    std::net::TcpStream::connect(listener.local_addr().unwrap()).unwrap();
                }
            });
            let (mut stream, mut bytes) = (listener.accept().unwrap().0, Vec::new());
            while !bytes.ends_with(b"\r\n\r\n") {
                let mut byte = [0];
                stream.read_exact(&mut byte).unwrap_or_else(|_| panic!("curl sent nothing: {command}"));
                bytes.extend(byte);
            }
            let head = text(&bytes);
            let length = head.lines().find_map(|line| line.strip_prefix("Content-Length: ")?.parse().ok());
            (&stream).take(length.unwrap_or(0)).read_to_end(&mut bytes).unwrap();
            stream.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n").unwrap();
            bytes
        })
    }

    #[test]
    #[ignore = "needs shell"]
    fn the_bytes_are_those_of_the_real_curl() {
        let (folder, listener) = (tempfile::tempdir().unwrap(), TcpListener::bind("127.0.0.1:0").unwrap());
        let host = listener.local_addr().unwrap().to_string();
        std::fs::write(folder.path().join("a.txt"), "a=1 \r\n&b=é\n").unwrap();
        std::fs::write(folder.path().join("b"), b"\xff\0\n").unwrap();
        std::fs::write(folder.path().join("jar"), "# A\n#HttpOnly_127.0.0.1\tFALSE\t/\tFALSE\t0\tid\t7\n")
            .unwrap();
        for arguments in [
            "HOST",
            "-sSLkI --url 'http://HOST?a#b' -o /dev/null -w '%{http_code}' -m5 --compressed --no-buffer",
            r"'http://HOST/a\[0\]?b=\{\}' -XDELETE -A agent -e 'http://a.test/;auto' -r 0-9",
            "-g 'http://a%40b:c@HOST/a[0]' -H 'Empty;' -H 'A: 1' -H 'A: 2' -A agent -H 'User-Agent:'",
            "HOST -u 'a:b c' -b 'a=1; b=2' -d a=1 --data-raw @b -d '' -d -c",
            "HOST --oauth2-bearer token -b DIR/jar -d @DIR/a.txt --data-binary @DIR/b",
            "HOST --data-urlencode 'a=b c&é*~' --data-urlencode =a=b --data-urlencode n@DIR/a.txt",
            "-G 'HOST/a?b=1' -d c=2 --data-urlencode 'd=e f'",
            r#"HOST -X PATCH --json '{"a":' --json ' 1}' -H 'Accept: text/html'"#,
            r"HOST --data-raw $'a\r\n\'\\\u00e9\u0021\041\xff'",
            "HOST/ -T DIR/b -H 'Content-Type: image/png'",
            "HOST -F a=1 -F b=@DIR/a.txt -F c=@DIR/b -F 'd=<DIR/b' --form-string 'e\"=@f;type=g'",
            r#"HOST -F 'a=@"DIR/b";filename="x;y.png"' -F 'b="c;\"d";type=text/x;charset=utf-8'"#,
            "HOST -H 'Content-Type: multipart/form-data' -F 'a=@DIR/b;type=image/png;filename=c'",
        ] {
            let command = format!("curl {arguments}")
                .replace("HOST", &host)
                .replace("DIR", folder.path().to_str().unwrap());
            let ours = Curl::read(words::of_request(&command).unwrap()).unwrap().exchange(&[], None).unwrap();
            let ours = ours.request.encode(&ours.host.unwrap());
            assert_eq!(comparable(&ours), comparable(&sent_by_curl(&command, &listener)), "{command}");
        }
    }
}
