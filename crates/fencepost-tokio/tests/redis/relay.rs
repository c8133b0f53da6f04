//! A TCP relay on loopback that delays or loses the replies of a server.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

#[derive(Default)]
pub struct Behaviour {
    /// The port to which new connections lead.
    pub target: u16,
    pub delay: Duration,
    pub drops_replies: bool,
    /// Closes a connection in place of the reply to the next request with this text.
    pub breaks_after: Option<&'static str>,
}

#[derive(Clone)]
pub struct Relay {
    pub port: u16,
    behaviour: Arc<Mutex<Behaviour>>,
}

impl Relay {
    pub async fn to(target: u16) -> Relay {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let behaviour = Arc::new(Mutex::new(Behaviour { target, ..Behaviour::default() }));
        let relay = Relay { port: listener.local_addr().unwrap().port(), behaviour };
        let accepting = relay.clone();
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(accepting.clone().connect(client));
            }
        });
        relay
    }

    pub fn url(&self) -> String {
        format!("redis://127.0.0.1:{}", self.port)
    }

    pub fn set(&self) -> MutexGuard<'_, Behaviour> {
        self.behaviour.lock().unwrap()
    }

    async fn connect(self, mut client: TcpStream) -> Option<()> {
        let target = self.set().target;
        let mut server = TcpStream::connect(("127.0.0.1", target)).await.ok()?;
        let (mut request, mut reply, mut breaks) =
            (Vec::with_capacity(4096), Vec::with_capacity(4096), false);
        loop {
            tokio::select! {
                count = client.read_buf(&mut request) => {
                    count.ok().filter(|count| *count > 0)?;
                    let text = String::from_utf8_lossy(&request).into_owned();
                    breaks |= self.set().breaks_after.take_if(|it| text.contains(*it)).is_some();
                    server.write_all(&request).await.ok()?;
                }
                count = server.read_buf(&mut reply) => {
                    count.ok().filter(|count| *count > 0 && !breaks)?;
                    let delay = self.set().delay;
                    tokio::time::sleep(delay).await;
                    if !self.set().drops_replies {
                        client.write_all(&reply).await.ok()?;
                    }
                }
            }
            request.clear();
            reply.clear();
        }
    }
}
