//! Calls over TCP, for openraft and for clients. A message is its length, followed by postcard's encoding.

use crate::types::{Command, Types};
use fencepost_io::net::TcpStream;
use openraft::error::{Infallible, InstallSnapshotError, RPCError, RaftError, Unreachable};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::{BasicNode, RaftNetwork, RaftNetworkFactory};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::io;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

#[derive(Serialize, Deserialize)]
pub enum Request {
    Append(AppendEntriesRequest<Types>),
    Vote(VoteRequest<u64>),
    /// A client's command, which gets an [`Answer`].
    Lock(Command),
}

#[derive(Serialize, Deserialize)]
pub enum Answer {
    /// The token of the lease; `None` if the command was refused.
    Done(Option<u64>),
    /// The command may or may not be applied. Holds the leader, if it is known.
    NotLeader(Option<u64>),
}

pub async fn send(to: &mut (impl AsyncWrite + Unpin), message: &impl Serialize) -> io::Result<()> {
    let mut bytes = vec![0; 4];
    postcard::to_extend(message, &mut bytes).map_err(io::Error::other)?;
    let length = bytes.len() as u32 - 4;
    bytes[..4].copy_from_slice(&length.to_be_bytes());
    to.write_all(&bytes).await
}

pub async fn receive<T: DeserializeOwned>(from: &mut (impl AsyncRead + Unpin)) -> io::Result<T> {
    let mut bytes = vec![0; from.read_u32().await? as usize];
    from.read_exact(&mut bytes).await?;
    postcard::from_bytes(&bytes).map_err(io::Error::other)
}

/// A connection that is opened when it is needed.
pub struct Peer {
    pub address: String,
    stream: Option<TcpStream>,
}

impl Peer {
    pub fn at(address: String) -> Peer {
        Peer { address, stream: None }
    }

    /// A call that fails or is cancelled closes the connection, so that no later call gets its answer.
    pub async fn call<A: DeserializeOwned>(&mut self, request: &Request) -> io::Result<A> {
        let mut stream = match self.stream.take() {
            Some(stream) => stream,
            None => TcpStream::connect(self.address.as_str()).await?,
        };
        send(&mut stream, request).await?;
        let answer = receive(&mut stream).await?;
        self.stream = Some(stream);
        Ok(answer)
    }
}

type Sent<T, E = Infallible> = Result<T, RPCError<u64, BasicNode, RaftError<u64, E>>>;

impl RaftNetwork<Types> for Peer {
    async fn append_entries(
        &mut self,
        it: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Sent<AppendEntriesResponse<u64>> {
        Ok(self.call(&Request::Append(it)).await.map_err(|error| Unreachable::new(&error))?)
    }

    async fn vote(&mut self, it: VoteRequest<u64>, _: RPCOption) -> Sent<VoteResponse<u64>> {
        Ok(self.call(&Request::Vote(it)).await.map_err(|error| Unreachable::new(&error))?)
    }

    async fn install_snapshot(
        &mut self,
        _: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> Sent<InstallSnapshotResponse<u64>, InstallSnapshotError> {
        unreachable!("snapshots are turned off")
    }
}

pub struct Network;

impl RaftNetworkFactory<Types> for Network {
    type Network = Peer;

    async fn new_client(&mut self, _: u64, node: &BasicNode) -> Peer {
        Peer::at(node.addr.clone())
    }
}
