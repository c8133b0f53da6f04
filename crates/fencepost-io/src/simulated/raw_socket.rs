//! The TCP sockets that a library opens through libc, as tokio's own `TcpStream` does.
//!
//! Their descriptors are numbers that the real kernel does not know. So a call that is not simulated fails, and reaches no
//! real network.

use super::machine::{Call, Machine};
use super::socket::Stream;
use libc::{EPOLLERR, EPOLLHUP, EPOLLIN, EPOLLOUT, EPOLLRDHUP, c_int, epoll_event};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::net::{Shutdown, SocketAddr};
use std::pin::{Pin, pin};
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Poll, Waker};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::oneshot::{self, error::TryRecvError};
use tokio::task::unconstrained;

/// The first descriptor. Those of Linux stay below it.
pub(super) const FIRST_DESCRIPTOR: c_int = 1 << 30;

/// The result of a call, or its `errno`.
pub(super) type SystemResult<T> = Result<T, c_int>;

/// The open sockets of one process.
#[derive(Default)]
pub(super) struct RawSockets {
    open: BTreeMap<c_int, RawSocket>,
    opened: c_int,
}

pub(super) struct RawSocket {
    state: State,
    pub is_blocking: bool,
    /// The error of a connect that has failed, until somebody asks for it.
    error: Option<c_int>,
    /// The options that were set, by level and name. They have no effect.
    pub options: BTreeMap<(c_int, c_int), Vec<u8>>,
    /// `None` unless the socket is registered with `epoll`.
    interest: Option<epoll_event>,
    /// The events that `epoll` has reported since the last read. It reports only edges, which is how tokio uses it.
    reported: c_int,
}

enum State {
    Unconnected,
    Connecting(oneshot::Receiver<io::Result<Stream>>),
    Connected(Stream),
    Refused,
}

impl RawSockets {
    pub fn open(&mut self, is_blocking: bool) -> c_int {
        let (state, options) = (State::Unconnected, BTreeMap::new());
        let descriptor = FIRST_DESCRIPTOR + self.opened;
        self.opened += 1;
        let socket = RawSocket { state, is_blocking, error: None, options, interest: None, reported: 0 };
        self.open.insert(descriptor, socket);
        descriptor
    }

    pub fn get(&mut self, descriptor: c_int) -> SystemResult<&mut RawSocket> {
        let socket = self.open.get_mut(&descriptor).ok_or(libc::EBADF)?;
        socket.finish_connect();
        Ok(socket)
    }

    pub fn close(&mut self, machine: &Machine, descriptor: c_int) {
        if let Some(RawSocket { state: State::Connecting(answer), .. }) = self.open.remove(&descriptor) {
            drop(answer);
            machine.call(Call::CancelConnects);
        }
    }

    /// The next event that `epoll_wait` has to report.
    pub fn next_event(&mut self) -> Option<epoll_event> {
        self.open.values_mut().find_map(RawSocket::new_event)
    }
}

impl RawSocket {
    /// Never succeeds at once, because the handshake takes time.
    pub fn connect(&mut self, machine: &Machine, to: SocketAddr) -> SystemResult<()> {
        match self.state {
            State::Connecting(_) => return Err(libc::EALREADY),
            State::Connected(_) => return Err(libc::EISCONN),
            State::Unconnected | State::Refused => {}
        }
        let (answer, answered) = oneshot::channel();
        machine.call(Call::Connect(to, answer));
        (self.state, self.reported) = (State::Connecting(answered), 0);
        Err(libc::EINPROGRESS)
    }

    fn finish_connect(&mut self) {
        let State::Connecting(answered) = &mut self.state else { return };
        match answered.try_recv() {
            Ok(Ok(stream)) => self.state = State::Connected(stream),
            Ok(Err(error)) => (self.state, self.error) = (State::Refused, Some(errno_of(&error))),
            // Without an answer, the process is dead.
            Err(TryRecvError::Empty | TryRecvError::Closed) => {}
        }
    }

    pub fn take_error(&mut self) -> c_int {
        self.error.take().unwrap_or(0)
    }

    pub fn stream(&mut self) -> SystemResult<&mut Stream> {
        match &mut self.state {
            State::Connected(stream) => Ok(stream),
            _ => Err(libc::ENOTCONN),
        }
    }

    pub fn receive(&mut self, to: &mut ReadBuf<'_>) -> SystemResult<usize> {
        self.reported &= !EPOLLIN;
        let stream = self.stream()?;
        without_waiting(|context| Pin::new(&mut *stream).poll_read(context, to))?;
        Ok(to.filled().len())
    }

    pub fn send(&mut self, bytes: &[u8]) -> SystemResult<usize> {
        let stream = self.stream()?;
        without_waiting(|context| Pin::new(&mut *stream).poll_write(context, bytes))
    }

    pub fn shut_down(&mut self, how: Shutdown) -> SystemResult<()> {
        let stream = self.stream()?;
        match how {
            // Linux goes on receiving.
            Shutdown::Read => Ok(()),
            _ => without_waiting(|context| Pin::new(&mut *stream).poll_shutdown(context)),
        }
    }

    pub fn register(&mut self, interest: Option<epoll_event>) {
        (self.interest, self.reported) = (interest, 0);
    }

    fn new_event(&mut self) -> Option<epoll_event> {
        let epoll_event { events: wanted, u64: token } = self.interest?;
        self.finish_connect();
        let ready = self.readiness() & (wanted as c_int | EPOLLERR | EPOLLHUP);
        let has_news = ready & !self.reported != 0;
        self.reported = ready;
        has_news.then_some(epoll_event { events: ready as u32, u64: token })
    }

    fn readiness(&self) -> c_int {
        match &self.state {
            State::Unconnected | State::Connecting(_) => 0,
            State::Refused => EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLERR | EPOLLHUP,
            State::Connected(stream) if stream.has_ended() => EPOLLIN | EPOLLOUT | EPOLLRDHUP,
            State::Connected(stream) if stream.status.unread.load(Relaxed) > 0 => EPOLLIN | EPOLLOUT,
            State::Connected(_) => EPOLLOUT,
        }
    }
}

/// Polls once. The caller has charged its task's budget already, so this call is free.
fn without_waiting<T>(poll: impl FnMut(&mut Context<'_>) -> Poll<io::Result<T>>) -> SystemResult<T> {
    let call = pin!(unconstrained(std::future::poll_fn(poll)));
    match call.poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(result) => result.map_err(|error| errno_of(&error)),
        Poll::Pending => Err(libc::EAGAIN),
    }
}

fn errno_of(error: &io::Error) -> c_int {
    match error.kind() {
        ErrorKind::ConnectionRefused => libc::ECONNREFUSED,
        ErrorKind::ConnectionReset => libc::ECONNRESET,
        ErrorKind::HostUnreachable => libc::EHOSTUNREACH,
        ErrorKind::BrokenPipe => libc::EPIPE,
        other => unreachable!("a simulated stream has no error {other}"),
    }
}
