//! Length-prefixed messages over TCP. A broken connection loses messages, so the protocol retries.

use crate::protocol::Message;
use fencepost_io::net::TcpStream;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::time::timeout;

const LARGEST_MESSAGE: u32 = 1 << 24;
/// A connection to a peer is closed after this long without a reply.
const PEER_TIMEOUT: Duration = Duration::from_secs(2);
/// An accepted connection is closed after this long without a message.
const IDLE_TIMEOUT: Duration = Duration::from_secs(3600);

/// The queue of outgoing messages of a connection.
pub type Link = UnboundedSender<Message>;
/// A server's queue of incoming messages, each with the link for its reply.
pub type Inbox = UnboundedSender<(Message, Link)>;

pub async fn send(stream: &mut (impl AsyncWrite + Unpin), message: &Message) -> io::Result<()> {
    let body = postcard::to_vec(message).map_err(io::Error::other)?;
    stream.write_all(&[&(body.len() as u32).to_be_bytes(), body.as_slice()].concat()).await
}

pub async fn receive(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Message> {
    let length = stream.read_u32().await?;
    if length > LARGEST_MESSAGE {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let mut body = vec![0; length as usize];
    stream.read_exact(&mut body).await?;
    postcard::from_bytes(&body).map_err(io::Error::other)
}

/// Returns a link that connects to a peer whenever there is something to send.
pub fn dial(address: SocketAddr, inbox: Inbox) -> Link {
    let (link, mut queue) = unbounded_channel();
    let reply = link.clone();
    tokio::spawn(async move {
        while let Some(first) = queue.recv().await {
            let connection = async {
                let mut stream = timeout(PEER_TIMEOUT, TcpStream::connect(address)).await??;
                send(&mut stream, &first).await?;
                relay(stream, &mut queue, &reply, &inbox, PEER_TIMEOUT).await
            };
            if let Err(error) = connection.await {
                tracing::debug!(%address, %error, "disconnected");
            }
            while queue.try_recv().is_ok() {}
        }
    });
    link
}

/// Serves an accepted connection until it ends.
pub async fn answer(stream: TcpStream, inbox: Inbox) -> io::Result<()> {
    let (reply, mut queue) = unbounded_channel();
    relay(stream, &mut queue, &reply, &inbox, IDLE_TIMEOUT).await
}

async fn relay(
    stream: TcpStream,
    queue: &mut UnboundedReceiver<Message>,
    reply: &Link,
    inbox: &Inbox,
    read_timeout: Duration,
) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let (reader, mut writer) = stream.into_split();
    let mut reader = BufReader::new(reader);
    let reading = async {
        loop {
            let message = timeout(read_timeout, receive(&mut reader)).await??;
            if inbox.send((message, reply.clone())).is_err() {
                return Ok(());
            }
        }
    };
    let writing = async {
        while let Some(message) = queue.recv().await {
            send(&mut writer, &message).await?;
        }
        Ok(())
    };
    tokio::select! {
        result = reading => result,
        result = writing => result,
    }
}
