//! A node: it answers its peers and clients, and ends leases while it leads.

use crate::bug::Bug;
use crate::journal::Journal;
use crate::report;
use crate::rpc::{Answer, Network, Request, receive, send};
use crate::table::{Leases, Table};
use crate::types::{Command, Types, Verb};
use fencepost_io::Cluster;
use fencepost_io::net::{TcpListener, TcpStream};
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, VoteRequest, VoteResponse};
use openraft::{BasicNode, Config, Raft, SnapshotPolicy};
use std::collections::BTreeMap;
use std::error::Error;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// The longest that the leader lets a client wait for a lock before it refuses.
pub const LONGEST_WAIT: Duration = Duration::from_millis(400);

type Outcome<T = ()> = Result<T, Box<dyn Error + Send + Sync>>;

#[derive(Clone)]
struct Node {
    raft: Raft<Types>,
    leases: watch::Receiver<Leases>,
}

pub async fn serve(cluster: Cluster, index: usize, folder: PathBuf, bug: Option<Bug>) -> Outcome {
    // These are the times of fencepost's own lock `raft`.
    let config = Config {
        heartbeat_interval: 100,
        election_timeout_min: 500,
        election_timeout_max: 1000,
        snapshot_policy: SnapshotPolicy::Never,
        ..Config::default()
    };
    let (journal, (table, leases)) = (Journal::open(&folder, bug).await?, watch::channel(Leases::new()));
    let raft =
        Raft::new(index as u64, Arc::new(config.validate()?), Network, journal, Table::new(table, bug))
            .await?;
    let listener = TcpListener::bind(cluster.servers[index]).await?;
    if !raft.is_initialized().await? {
        raft.initialize(BTreeMap::from_iter((0..).zip(cluster.servers.iter().map(BasicNode::new)))).await?;
    }
    let node = Node { raft, leases };
    let mut leading = tokio::spawn(node.clone().lead(cluster.ttl));
    loop {
        tokio::select! {
            accepted = listener.accept() => drop(tokio::spawn(node.clone().converse(accepted?.0))),
            ended = &mut leading => return ended?,
        }
    }
}

impl Node {
    async fn converse(mut self, mut stream: TcpStream) -> Outcome {
        loop {
            match receive(&mut stream).await? {
                Request::Append(it) => send(&mut stream, &self.append(it).await?).await?,
                Request::Vote(it) => send(&mut stream, &self.vote(it).await?).await?,
                Request::Lock(command) => send(&mut stream, &self.propose(command).await).await?,
            }
        }
    }

    async fn append(&self, request: AppendEntriesRequest<Types>) -> Outcome<AppendEntriesResponse<u64>> {
        let (vote, last) = (request.vote, request.entries.last().map(|it| it.log_id).or(request.prev_log_id));
        let response = self.raft.append_entries(request).await?;
        if response.is_success() {
            report::ack(vote, last);
        }
        Ok(response)
    }

    async fn vote(&self, request: VoteRequest<u64>) -> Outcome<VoteResponse<u64>> {
        let response = self.raft.vote(request).await?;
        if response.vote_granted {
            report::vote(response.vote);
        }
        Ok(response)
    }

    async fn propose(&mut self, command: Command) -> Answer {
        let leads = self.raft.server_metrics().borrow().state.is_leader();
        // A refusal is always safe, so it needs no entry in the log.
        let is_free =
            |leases: &Leases| leases.get(&command.lock).is_none_or(|it| it.holder == command.holder);
        if leads
            && command.verb == Verb::Take
            && timeout(LONGEST_WAIT, self.leases.wait_for(is_free)).await.is_err()
        {
            return Answer::Done(None);
        }
        match self.raft.client_write(command).await {
            Ok(written) => Answer::Done(written.data),
            Err(error) => Answer::NotLeader(error.forward_to_leader().and_then(|it| it.leader_id)),
        }
    }

    /// Ends leases whenever this node leads. Fails as soon as openraft stops, as it does after a disk error.
    async fn lead(mut self, ttl: Duration) -> Outcome {
        let mut roles = self.raft.server_metrics();
        loop {
            let vote = roles.wait_for(|it| it.state.is_leader()).await?.vote;
            report::leader(vote);
            tokio::select! {
                deposed = roles.wait_for(|it| it.vote != vote) => drop(deposed?),
                failed = self.end_leases(ttl) => return failed,
            }
        }
    }

    async fn end_leases(&mut self, ttl: Duration) -> Outcome {
        loop {
            let oldest = {
                let leases = self.leases.wait_for(|leases| !leases.is_empty()).await?;
                leases.iter().min_by_key(|(_, lease)| lease.since).map(|(lock, lease)| (lock.clone(), *lease))
            };
            let Some((lock, lease)) = oldest else { continue };
            if Instant::now() < lease.since + ttl {
                sleep_until(lease.since + ttl).await;
                continue;
            }
            tracing::info!(lock, "the lease is over");
            let expire = Command { lock, holder: lease.holder, verb: Verb::Expire(lease.version) };
            if self.raft.client_write(expire).await.is_err() {
                sleep(Duration::from_millis(100)).await;
            }
        }
    }
}
