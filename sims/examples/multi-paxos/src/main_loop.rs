//! A server's main loop: handle a batch of messages, sync the disk, and then send to the peers.

use crate::bug::Bug;
use crate::node::Node;
use crate::replica::Replica;
use crate::server::Server;
use crate::storage::Storage;
use crate::transport::{answer, dial};
use fencepost_io::net::TcpListener;
use fencepost_io::{Cluster, report_recovered};
use std::io;
use std::path::PathBuf;
use tokio::sync::mpsc::unbounded_channel;
use tokio::time::sleep_until;

pub async fn serve(cluster: Cluster, index: usize, folder: PathBuf, bug: Option<Bug>) -> io::Result<()> {
    let storage = Storage::recover(folder, bug).await?;
    report_recovered(storage.promised, None, storage.last_slot());
    let listener = TcpListener::bind(cluster.servers[index]).await?;
    let (inbox, mut incoming) = unbounded_channel();
    let others = cluster.servers.iter().enumerate().filter(|(peer, _)| *peer != index);
    let mut node = Node::new(Server {
        index,
        replica: Replica::new(storage.snapshot.clone(), cluster.ttl, bug),
        storage,
        next_request: if bug == Some(Bug::ReusesRequestIds) { 0 } else { rand::random() },
        bug,
        peers: others.map(|(peer, address)| (peer, dial(*address, inbox.clone()))).collect(),
        outbox: Vec::new(),
    });
    loop {
        tokio::select! {
            accepted = listener.accept() => drop(tokio::spawn(answer(accepted?.0, inbox.clone()))),
            Some((message, link)) = incoming.recv() => node.handle(message, &link),
            () = sleep_until(node.deadline) => {}
        }
        while let Ok((message, link)) = incoming.try_recv() {
            node.handle(message, &link);
        }
        node.advance();
        node.server.flush().await?;
    }
}
