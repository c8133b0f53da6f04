//! Splits a stream of HTTP/1.x requests or responses into heads and bodies.

use std::mem::take;

/// The first line and the headers of a request or a response.
#[derive(Clone, Debug, Default)]
pub struct Head {
    pub method: String,
    pub target: String,
    /// 0 in a request.
    pub status: u16,
    pub is_version_1_0: bool,
    /// The names are in lower case.
    pub headers: Vec<(String, String)>,
}

impl Head {
    /// The value of a header; empty if it is missing.
    pub fn header(&self, name: &str) -> &str {
        self.headers.iter().find(|(found, _)| found == name).map_or("", |(_, value)| value)
    }

    /// Whether a header contains this lower-case word, in any case.
    pub fn has(&self, name: &str, word: &str) -> bool {
        self.headers.iter().any(|(found, value)| found == name && value.to_ascii_lowercase().contains(word))
    }

    /// Whether the connection ends after the response.
    pub fn closes(&self) -> bool {
        self.has("connection", "close") || self.is_version_1_0 && !self.has("connection", "keep-alive")
    }

    /// Parses a head; `Ok(None)` if it is not complete.
    fn parse(bytes: &[u8], expected: Expected) -> Result<Option<Self>, httparse::Error> {
        let mut headers = vec![httparse::EMPTY_HEADER; bytes.split(|byte| *byte == b'\n').count()];
        let mut head = Self::default();
        let (progress, version, headers) = if expected == Expected::Request {
            let mut request = httparse::Request::new(&mut headers);
            let progress = request.parse(bytes)?;
            head.method = request.method.unwrap_or_default().to_owned();
            head.target = request.path.unwrap_or_default().to_owned();
            (progress, request.version, request.headers)
        } else {
            let mut response = httparse::Response::new(&mut headers);
            let progress = response.parse(bytes)?;
            head.status = response.code.unwrap_or_default();
            (progress, response.version, response.headers)
        };
        head.is_version_1_0 = version == Some(0);
        head.headers = headers
            .iter()
            .map(|header| {
                (header.name.to_ascii_lowercase(), String::from_utf8_lossy(header.value).into_owned())
            })
            .collect();
        Ok(progress.is_complete().then_some(head))
    }
}

/// The kind of the next message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expected {
    Request,
    Response,
    /// A response to `HEAD`, which has no body whatever its headers say.
    ResponseToHead,
}

/// A step in reading a message.
#[derive(Debug, PartialEq, Eq)]
pub enum Event {
    /// [`Reader::head`] is complete.
    Head,
    /// The message is complete, and has this body.
    End(Vec<u8>),
    /// The stream is not HTTP/1.x from here on. No event follows.
    Invalid,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum State {
    #[default]
    Head,
    /// This many bytes of the body are missing.
    Body(usize),
    ChunkSize,
    /// This many bytes of a chunk are missing.
    Chunk(usize),
    ChunkEnd,
    Trailers,
    UntilClose,
    Invalid,
}

/// Reads messages that arrive in parts, in linear time.
#[derive(Debug, Default)]
pub struct Reader {
    input: Vec<u8>,
    /// The number of bytes of `input` that have been read.
    at: usize,
    state: State,
    line: Vec<u8>,
    head_lines: Vec<u8>,
    /// The part of the current body that has been read.
    pub body: Vec<u8>,
    /// The head of the current message.
    pub head: Head,
    /// The bytes that have been read, unchanged. The caller takes them.
    pub raw: Vec<u8>,
}

impl Reader {
    pub fn push(&mut self, bytes: &[u8]) {
        self.input.drain(..take(&mut self.at));
        self.input.extend(bytes);
    }

    /// Reads up to the next event; `None` if more bytes are needed.
    pub fn next(&mut self, expected: Expected) -> Option<Event> {
        loop {
            self.state = match self.state {
                State::Body(0) => {
                    self.state = State::Head;
                    return Some(Event::End(take(&mut self.body)));
                }
                State::Chunk(0) => State::ChunkEnd,
                _ if self.at == self.input.len() => return None,
                State::Body(missing) => State::Body(missing - self.read_body(missing)),
                State::Chunk(missing) => State::Chunk(missing - self.read_body(missing)),
                State::UntilClose => {
                    self.read_body(usize::MAX);
                    State::UntilClose
                }
                State::Invalid => {
                    self.raw.extend(self.input.drain(self.at..));
                    return None;
                }
                state => {
                    let line = self.read_line()?;
                    self.state = self.after_line(&line, expected).unwrap_or(State::Invalid);
                    match (state, self.state) {
                        (_, State::Invalid) => return Some(Event::Invalid),
                        (State::Head, next) if next != State::Head => return Some(Event::Head),
                        (_, next) => next,
                    }
                }
            };
        }
    }

    /// Returns the body of a response that ends with its connection; `None` if it was cut off.
    ///
    /// A response without any byte of its body counts as complete, because it may answer `HEAD`.
    pub fn close(&mut self) -> Option<Vec<u8>> {
        let is_complete = match std::mem::replace(&mut self.state, State::Invalid) {
            State::UntilClose => true,
            State::Body(_) | State::ChunkSize => self.body.is_empty(),
            _ => false,
        };
        is_complete.then(|| take(&mut self.body))
    }

    /// Whether the current body ends only with the connection.
    pub fn reads_until_close(&self) -> bool {
        self.state == State::UntilClose
    }

    fn read_body(&mut self, limit: usize) -> usize {
        let rest = &self.input[self.at..];
        let part = &rest[..limit.min(rest.len())];
        self.body.extend(part);
        self.raw.extend(part);
        self.at += part.len();
        part.len()
    }

    fn read_line(&mut self) -> Option<Vec<u8>> {
        let part = self.input[self.at..].split_inclusive(|byte| *byte == b'\n').next()?;
        self.line.extend(part);
        self.raw.extend(part);
        self.at += part.len();
        part.ends_with(b"\n").then(|| take(&mut self.line))
    }

    /// The state that follows this line; `None` if the line is invalid.
    fn after_line(&mut self, line: &[u8], expected: Expected) -> Option<State> {
        let is_blank = line.trim_ascii().is_empty();
        match self.state {
            State::ChunkSize => {
                let digits = std::str::from_utf8(line).ok()?.split(';').next()?.trim();
                let size = usize::from_str_radix(digits, 16).ok()?;
                Some(if size == 0 { State::Trailers } else { State::Chunk(size) })
            }
            State::ChunkEnd => is_blank.then_some(State::ChunkSize),
            State::Trailers => Some(if is_blank { State::Body(0) } else { State::Trailers }),
            _ if self.head_lines.is_empty() && is_blank => Some(State::Head),
            _ if is_blank => {
                self.head_lines.extend(line);
                self.head = Head::parse(&take(&mut self.head_lines), expected).ok()??;
                body_state(&self.head, expected)
            }
            _ => {
                // The first line is checked at once, because another protocol may never send a blank line.
                if self.head_lines.is_empty() {
                    Head::parse(line, expected).ok()?;
                }
                self.head_lines.extend(line);
                Some(State::Head)
            }
        }
    }
}

/// The state in which the body begins; `None` if its length is invalid.
fn body_state(head: &Head, expected: Expected) -> Option<State> {
    Some(match head.header("content-length") {
        _ if head.status == 101 => State::UntilClose,
        _ if expected == Expected::ResponseToHead || matches!(head.status, 100..200 | 204 | 304) => {
            State::Body(0)
        }
        _ if head.has("transfer-encoding", "chunked") => State::ChunkSize,
        "" if expected == Expected::Request => State::Body(0),
        "" => State::UntilClose,
        length => State::Body(length.parse().ok()?),
    })
}
