//! A server gives its vote for each lock to one holder at a time, for one lease.

use super::protocol::{Answer, Request, Verb, receive, send};
use fencepost_io::fs::{self, File};
use fencepost_io::net::{TcpListener, TcpStream};
use fencepost_io::{Cluster, report_holder};
use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

/// The main function of the server with this index. It keeps its files in `folder`.
pub async fn serve(cluster: Cluster, index: usize, folder: PathBuf) -> io::Result<()> {
    let votes = Arc::new(Mutex::new(Votes::recover(folder, cluster.ttl).await?));
    let listener = TcpListener::bind(cluster.servers[index]).await?;
    loop {
        let (stream, _) = listener.accept().await?;
        tokio::spawn(answer(stream, votes.clone(), cluster.ttl));
    }
}

async fn answer(mut stream: TcpStream, votes: Arc<Mutex<Votes>>, patience: Duration) -> io::Result<()> {
    let request = timeout(patience, receive(&mut stream)).await??;
    let answer = votes.lock().await.decide(request).await?;
    send(&mut stream, &answer).await
}

struct Votes {
    folder: PathBuf,
    ttl: Duration,
    /// The largest token of each lock. Only these are on disk.
    tokens: BTreeMap<String, u64>,
    leases: BTreeMap<String, Lease>,
}

struct Lease {
    /// `None` if the server has forgotten the holder in a restart.
    holder: Option<u64>,
    until: Instant,
}

impl Votes {
    async fn recover(folder: PathBuf, ttl: Duration) -> io::Result<Votes> {
        let tokens: BTreeMap<String, u64> = match fs::read(folder.join("tokens")).await {
            Ok(bytes) => serde_json::from_slice(&bytes)?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => BTreeMap::new(),
            Err(error) => return Err(error),
        };
        // A lease from before the restart may still run.
        let until = Instant::now() + ttl;
        let leases = tokens.keys().map(|lock| (lock.clone(), Lease { holder: None, until })).collect();
        tracing::info!(?tokens, "started");
        Ok(Votes { folder, ttl, tokens, leases })
    }

    async fn decide(&mut self, Request { lock, holder, token, verb }: Request) -> io::Result<Answer> {
        let lease = self.leases.get(&lock).filter(|lease| Instant::now() < lease.until);
        let last_token = self.tokens.get(&lock).copied().unwrap_or(0);
        let agrees = match verb {
            Verb::Take => lease.is_none() && token > last_token,
            Verb::Extend | Verb::Release => lease.is_some_and(|lease| lease.holder == Some(holder)),
        };
        // A release can overtake its own request for a vote. That vote would then block the server for a whole lease.
        if matches!(verb, Verb::Release) && token > last_token {
            self.tokens.insert(lock.clone(), token);
        }
        if agrees {
            if matches!(verb, Verb::Take) {
                self.tokens.insert(lock.clone(), token);
                self.save().await?;
                tracing::info!(lock, token, "voted");
            }
            let holder = (!matches!(verb, Verb::Release)).then_some(holder);
            report_holder(&lock, holder);
            match holder {
                Some(_) => self.leases.insert(lock, Lease { holder, until: Instant::now() + self.ttl }),
                None => self.leases.remove(&lock),
            };
        }
        Ok(Answer { agrees, token: last_token })
    }

    /// Replaces the file of tokens, so that a power cut leaves either the old one or the new one.
    async fn save(&self) -> io::Result<()> {
        let mut file = File::create(self.folder.join("tokens.new")).await?;
        file.write_all(&serde_json::to_vec(&self.tokens)?).await?;
        file.flush().await?;
        file.sync_all().await?;
        fs::rename(self.folder.join("tokens.new"), self.folder.join("tokens")).await?;
        File::open(&self.folder).await?.sync_all().await
    }
}
