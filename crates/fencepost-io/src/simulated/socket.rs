//! The simulated sockets that tasks hold.

use super::machine::{Call, Machine};
use fencepost_sim::LinkId;
use std::io::{self, BufRead, Cursor, ErrorKind};
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::{Mutex, mpsc};

/// Identifies one end of a connection on its machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Route {
    Link(LinkId),
    /// An end of a connection within the machine. The number of the other end differs in its last bit.
    Loopback(u64),
}

/// The state of one end that both its stream and the kernel use.
#[derive(Debug, Default)]
pub(super) struct Status {
    /// The number of bytes that the kernel has passed on, and no task has read.
    pub unread: AtomicUsize,
    /// Whether a reset has arrived that no call has reported.
    pub is_reset: AtomicBool,
    /// Whether the peer has closed in order, so that one more write succeeds.
    pub takes_last_write: AtomicBool,
}

impl Status {
    /// Returns the new number. A run has one thread, so this need not be atomic.
    pub fn change_unread(&self, change: impl FnOnce(usize) -> usize) -> usize {
        let unread = change(self.unread.load(Relaxed));
        self.unread.store(unread, Relaxed);
        unread
    }
}

#[derive(Debug)]
pub(crate) struct Listener {
    address: SocketAddr,
    accepted: Mutex<mpsc::UnboundedReceiver<Stream>>,
}

impl Listener {
    pub async fn bind(machine: &Machine, address: SocketAddr) -> io::Result<Listener> {
        let (accept, accepted) = mpsc::unbounded_channel();
        let address = machine.ask(|answer| Call::Listen(address, accept, answer)).await?;
        Ok(Listener { address, accepted: Mutex::new(accepted) })
    }

    pub async fn accept(&self) -> io::Result<Stream> {
        self.accepted.lock().await.recv().await.ok_or(ErrorKind::NotConnected.into())
    }

    pub const fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.address)
    }
}

#[derive(Debug)]
pub(crate) struct Stream {
    machine: Arc<Machine>,
    route: Route,
    /// The own address, and that of the peer.
    addresses: [SocketAddr; 2],
    /// Closed once the connection is gone. No bytes mean the end of the input.
    incoming: mpsc::UnboundedReceiver<Vec<u8>>,
    pub(super) status: Arc<Status>,
    unread: Cursor<Vec<u8>>,
    is_at_end: bool,
    is_shut_down: bool,
}

/// Tells the kernel if a task stops waiting for its connection.
struct Connecting<'a>(&'a Machine);

impl Drop for Connecting<'_> {
    fn drop(&mut self) {
        self.0.call(Call::CancelConnects);
    }
}

impl Stream {
    /// Returns the stream, and the sender through which the kernel feeds it.
    pub(super) fn new(
        machine: Arc<Machine>,
        route: Route,
        addresses: [SocketAddr; 2],
    ) -> (Stream, mpsc::UnboundedSender<Vec<u8>>) {
        let ((feed, incoming), (status, unread)) = (mpsc::unbounded_channel(), Default::default());
        (
            Stream {
                machine,
                route,
                addresses,
                incoming,
                status,
                unread,
                is_at_end: false,
                is_shut_down: false,
            },
            feed,
        )
    }

    fn begin_segment(&mut self, bytes: Vec<u8>) {
        (self.is_at_end, self.unread) = (bytes.is_empty(), Cursor::new(bytes));
    }

    /// The result of a write that cannot reach the peer any more.
    fn write_in_vain(&self, count: usize) -> io::Result<usize> {
        if self.machine.is_harsh && self.status.is_reset.swap(false, Relaxed) {
            Err(ErrorKind::ConnectionReset.into())
        } else if !self.is_shut_down && self.status.takes_last_write.fetch_and(count == 0, Relaxed) {
            Ok(count)
        } else {
            Err(ErrorKind::BrokenPipe.into())
        }
    }

    pub async fn connect(machine: &Machine, to: SocketAddr) -> io::Result<Stream> {
        let connecting = Connecting(machine);
        let connected = machine.ask(|answer| Call::Connect(to, answer)).await;
        std::mem::forget(connecting);
        connected
    }

    /// Whether the peer will send nothing more.
    #[cfg(all(madsim, target_os = "linux", target_env = "gnu"))]
    pub(super) fn has_ended(&self) -> bool {
        let is_end_next = self.status.unread.load(Relaxed) == 0 && !self.incoming.is_empty();
        self.is_at_end || is_end_next || self.incoming.is_closed()
    }

    pub const fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.addresses[0])
    }

    pub const fn peer_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.addresses[1])
    }
}

impl AsyncRead for Stream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        to: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.unread.position() == self.unread.get_ref().len() as u64 && !self.is_at_end {
            match ready!(self.incoming.poll_recv(cx)) {
                None if self.status.is_reset.swap(false, Relaxed) => {
                    return Poll::Ready(Err(ErrorKind::ConnectionReset.into()));
                }
                bytes => self.begin_segment(bytes.unwrap_or_default()),
            }
        }
        loop {
            let rest = self.unread.fill_buf()?;
            let count = rest.len().min(to.remaining());
            to.put_slice(&rest[..count]);
            self.unread.consume(count);
            let has_more = self.status.change_unread(|unread| unread - count) > 0;
            if !has_more || to.remaining() == 0 || !self.machine.is_harsh {
                return Poll::Ready(Ok(()));
            }
            let bytes = self.incoming.try_recv().expect("the unread bytes are in the channel");
            self.begin_segment(bytes);
        }
    }
}

impl AsyncWrite for Stream {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        ready!(tokio::task::coop::poll_proceed(cx)).made_progress();
        if self.is_shut_down || self.incoming.is_closed() {
            return Poll::Ready(self.write_in_vain(bytes.len()));
        }
        let calls = &mut *self.machine.calls();
        match calls.last_mut() {
            _ if bytes.is_empty() => {}
            Some(Call::Write(route, earlier)) if *route == self.route => earlier.extend(bytes),
            _ => calls.push(Call::Write(self.route, bytes.to_vec())),
        }
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        if !std::mem::replace(&mut self.is_shut_down, true) {
            self.machine.call(Call::Write(self.route, Vec::new()));
        }
        Poll::Ready(Ok(()))
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        self.machine.call(Call::Close(self.route));
    }
}
