//! TCP, as in `tokio::net`.

use crate::simulated::{Either, Listener, Machine, Stream};
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf, ReadHalf, WriteHalf};

/// An address in any usual form, such as a `SocketAddr` or `"10.0.0.1:7000"`. A simulated run has no host names.
pub trait ToSocketAddrs: tokio::net::ToSocketAddrs + std::net::ToSocketAddrs {}

impl<A: tokio::net::ToSocketAddrs + std::net::ToSocketAddrs> ToSocketAddrs for A {}

fn first(address: impl ToSocketAddrs) -> io::Result<SocketAddr> {
    std::net::ToSocketAddrs::to_socket_addrs(&address)?.next().ok_or(io::ErrorKind::InvalidInput.into())
}

#[derive(Debug)]
pub struct TcpListener(Either<tokio::net::TcpListener, Listener>);

impl TcpListener {
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<TcpListener> {
        Ok(TcpListener(match Machine::current() {
            Some(machine) => Either::Simulated(Listener::bind(&machine, first(address)?).await?),
            None => Either::Real(tokio::net::TcpListener::bind(address).await?),
        }))
    }

    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        let stream = TcpStream(match &self.0 {
            Either::Real(listener) => {
                let (stream, peer) = listener.accept().await?;
                return Ok((TcpStream(Either::Real(stream)), peer));
            }
            Either::Simulated(listener) => Either::Simulated(listener.accept().await?),
        });
        stream.peer_addr().map(|peer| (stream, peer))
    }

    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        either!(&self.0, listener => listener.local_addr())
    }
}

#[derive(Debug)]
pub struct TcpStream(Either<tokio::net::TcpStream, Stream>);

impl TcpStream {
    pub async fn connect(address: impl ToSocketAddrs) -> io::Result<TcpStream> {
        Ok(TcpStream(match Machine::current() {
            Some(machine) => Either::Simulated(Stream::connect(&machine, first(address)?).await?),
            None => Either::Real(tokio::net::TcpStream::connect(address).await?),
        }))
    }

    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        either!(&self.0, stream => stream.local_addr())
    }

    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        either!(&self.0, stream => stream.peer_addr())
    }

    /// A simulated stream never delays small writes.
    pub fn set_nodelay(&self, nodelay: bool) -> io::Result<()> {
        if let Either::Real(stream) = &self.0 { stream.set_nodelay(nodelay) } else { Ok(()) }
    }

    pub fn split(&mut self) -> (ReadHalf<&mut TcpStream>, WriteHalf<&mut TcpStream>) {
        tokio::io::split(self)
    }

    pub fn into_split(self) -> (tcp::OwnedReadHalf, tcp::OwnedWriteHalf) {
        let (reader, writer) = tokio::io::split(self);
        (reader, tcp::OwnedWriteHalf(writer))
    }
}

impl AsyncRead for TcpStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        to: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        either!(&mut self.0, stream => Pin::new(stream).poll_read(cx, to))
    }
}

impl AsyncWrite for TcpStream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        either!(&mut self.0, stream => Pin::new(stream).poll_write(cx, bytes))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        either!(&mut self.0, stream => Pin::new(stream).poll_flush(cx))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        either!(&mut self.0, stream => Pin::new(stream).poll_shutdown(cx))
    }
}

/// The halves of a stream.
pub mod tcp {
    use super::{AsyncWrite, Context, Pin, Poll, ReadHalf, TcpStream, WriteHalf, io};
    use std::task::Waker;

    pub type OwnedReadHalf = ReadHalf<TcpStream>;

    /// Shuts down the writing direction when it is dropped.
    #[derive(Debug)]
    pub struct OwnedWriteHalf(pub(super) WriteHalf<TcpStream>);

    impl AsyncWrite for OwnedWriteHalf {
        fn poll_write(
            mut self: Pin<&mut Self>,
            cx: &mut Context<'_>,
            bytes: &[u8],
        ) -> Poll<io::Result<usize>> {
            Pin::new(&mut self.0).poll_write(cx, bytes)
        }

        fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
            Pin::new(&mut self.0).poll_flush(cx)
        }

        fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
            Pin::new(&mut self.0).poll_shutdown(cx)
        }
    }

    impl Drop for OwnedWriteHalf {
        fn drop(&mut self) {
            // Shutting down never waits.
            let _ = Pin::new(&mut self.0).poll_shutdown(&mut Context::from_waker(Waker::noop()));
        }
    }
}
