//! Pipelines commands on a TCP stream. The crate `redis` encodes them and parses the replies.
//!
//! Its own `MultiplexedConnection` is made for many threads, and copies each command through a channel. Here all
//! callers are on one thread, so they append to the buffer that is written.

use redis::{Cmd, RedisError, RedisResult, Value};
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::mem::MaybeUninit;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};
use tokio::io::{AsyncRead, ReadBuf};
use tokio::net::TcpStream;
use tokio::sync::oneshot;

#[derive(Default)]
pub(super) struct Pipeline {
    unsent: RefCell<Vec<u8>>,
    /// One sender for each unanswered command, in their order. That of a cancelled caller stays until its reply.
    waiting: RefCell<VecDeque<oneshot::Sender<Value>>>,
    driver: Cell<Option<Waker>>,
    /// The error that has ended the connection; `None` while it is open.
    error: RefCell<Option<RedisError>>,
}

impl Pipeline {
    pub async fn send(&self, command: &Cmd) -> RedisResult<Value> {
        let (reply, answer) = oneshot::channel();
        if let Some(error) = &*self.error.borrow() {
            return Err(error.clone());
        }
        command.write_packed_command(&mut self.unsent.borrow_mut());
        self.waiting.borrow_mut().push_back(reply);
        self.driver.take().into_iter().for_each(Waker::wake);
        answer.await.map_err(|_| self.error.borrow().clone().unwrap_or_else(closed))
    }

    /// Writes and reads until the connection breaks, and then fails all unanswered commands.
    ///
    /// The future may be replaced by a new one while no command is unanswered.
    pub async fn drive(&self, stream: &mut TcpStream) {
        let mut received = Vec::new();
        let error = poll_fn(|context| {
            self.driver.set(Some(context.waker().clone()));
            let result = self.write(stream, context).and_then(|()| self.read(stream, &mut received, context));
            result.err().map_or(Poll::Pending, Poll::Ready)
        });
        self.error.replace(Some(error.await));
        self.waiting.take();
    }

    fn write(&self, stream: &TcpStream, context: &mut Context<'_>) -> RedisResult<()> {
        let mut unsent = self.unsent.borrow_mut();
        while !unsent.is_empty() && stream.poll_write_ready(context)?.is_ready() {
            match stream.try_write(&unsent) {
                Ok(count) => drop(unsent.drain(..count)),
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }

    fn read(
        &self,
        stream: &mut TcpStream,
        received: &mut Vec<u8>,
        context: &mut Context<'_>,
    ) -> RedisResult<()> {
        let mut space = [MaybeUninit::uninit(); 4096];
        loop {
            let mut piece = ReadBuf::uninit(&mut space);
            match Pin::new(&mut *stream).poll_read(context, &mut piece)? {
                Poll::Pending => return Ok(()),
                Poll::Ready(()) if piece.filled().is_empty() => return Err(closed()),
                Poll::Ready(()) => received.extend_from_slice(piece.filled()),
            }
            let mut rest = &received[..];
            while let Some(value) = take_reply(&mut rest)? {
                self.waiting.borrow_mut().pop_front().ok_or_else(not_redis)?.send(value).ok();
            }
            received.drain(..received.len() - rest.len());
        }
    }
}

fn closed() -> RedisError {
    io::Error::new(ErrorKind::UnexpectedEof, "the server has closed the connection").into()
}

fn not_redis() -> RedisError {
    io::Error::new(ErrorKind::InvalidData, "the server does not answer like a Redis").into()
}

/// Takes the first reply from `bytes`; `None` if it is not complete.
fn take_reply(bytes: &mut &[u8]) -> RedisResult<Option<Value>> {
    let Some(reply) = reply_length(bytes)?.and_then(|length| bytes.split_off(..length)) else {
        return Ok(None);
    };
    // The usual replies to a lock need no parser.
    Ok(Some(match reply {
        b"+OK\r\n" => Value::Okay,
        b"$-1\r\n" => Value::Nil,
        [b':', digits @ ..] => Value::Int(number(digits)?),
        _ => redis::parse_redis_value(reply)?,
    }))
}

/// The length of the first reply in RESP2, which may exceed that of `bytes`; `None` if it is not known yet.
fn reply_length(bytes: &[u8]) -> RedisResult<Option<usize>> {
    let (mut length, mut missing_values) = (0_usize, 1_usize);
    while missing_values > 0 {
        let Some((kind, rest)) = bytes.get(length..).and_then(<[u8]>::split_first) else { return Ok(None) };
        if !b"+-:$*".contains(kind) {
            return Err(not_redis());
        }
        let Some(end) = rest.iter().position(|byte| *byte == b'\n') else { return Ok(None) };
        (length, missing_values) = (length + end + 2, missing_values - 1);
        // A size of -1 means nil.
        let size = || number(&rest[..end]).map(|size| usize::try_from(size).ok());
        match kind {
            b'$' => length = length.saturating_add(size()?.map_or(0, |size| size.saturating_add(2))),
            b'*' => missing_values = missing_values.saturating_add(size()?.unwrap_or(0)),
            _ => {}
        }
    }
    Ok(Some(length))
}

fn number(digits: &[u8]) -> RedisResult<i64> {
    str::from_utf8(digits.trim_ascii_end()).ok().and_then(|text| text.parse().ok()).ok_or_else(not_redis)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reply_is_taken_only_when_it_is_complete() {
        for reply in [
            "+OK\r\n",
            "+PONG\r\n",
            "-ERR no\r\n",
            ":-12\r\n",
            "$-1\r\n",
            "*-1\r\n",
            "*0\r\n",
            "$0\r\n\r\n",
            "$5\r\n+OK\r\n\r\n",
            "*3\r\n:1\r\n*2\r\n$1\r\n\n\r\n$-1\r\n+OK\r\n",
        ] {
            for end in 0..reply.len() {
                assert_eq!(take_reply(&mut &reply.as_bytes()[..end]), Ok(None), "{reply:?} up to {end}");
            }
            let two = format!("{reply}:7\r\n");
            let mut rest = two.as_bytes();
            assert_eq!(take_reply(&mut rest), redis::parse_redis_value(reply.as_bytes()).map(Some));
            assert_eq!(rest, b":7\r\n");
        }
    }

    #[test]
    fn other_protocols_are_an_error() {
        for reply in ["HTTP/1.1 400", ":many\r\n", "$\r\n"] {
            assert!(take_reply(&mut reply.as_bytes()).is_err(), "{reply}");
        }
    }
}
