//! The simulated sockets that tasks hold.

use super::machine::{Call, Machine};
use fencepost_sim::LinkId;
use std::io::{self, Cursor, ErrorKind, Read};
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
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

/// The bytes of one message, or the error that has ended the stream. No bytes mean the end of the input.
pub(super) type Incoming = io::Result<Vec<u8>>;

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
    /// Closed once the connection is gone.
    incoming: mpsc::UnboundedReceiver<Incoming>,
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
    ) -> (Stream, mpsc::UnboundedSender<Incoming>) {
        let ((feed, incoming), unread) = (mpsc::unbounded_channel(), Cursor::default());
        (Stream { machine, route, addresses, incoming, unread, is_at_end: false, is_shut_down: false }, feed)
    }

    pub async fn connect(machine: &Machine, to: SocketAddr) -> io::Result<Stream> {
        let connecting = Connecting(machine);
        let connected = machine.ask(|answer| Call::Connect(to, answer)).await;
        std::mem::forget(connecting);
        connected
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
            let bytes = ready!(self.incoming.poll_recv(cx)).transpose()?.unwrap_or_default();
            (self.is_at_end, self.unread) = (bytes.is_empty(), Cursor::new(bytes));
        }
        let wanted = to.remaining().min(self.unread.get_ref().len());
        let count = self.unread.read(to.initialize_unfilled_to(wanted))?;
        to.advance(count);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Stream {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        ready!(tokio::task::coop::poll_proceed(cx)).made_progress();
        if self.is_shut_down || self.incoming.is_closed() {
            return Poll::Ready(Err(ErrorKind::BrokenPipe.into()));
        }
        let calls = &mut self.machine.pending().calls;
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
