// Runs three servers and two clients on real tokio, with real sockets and files.

use fencepost_io::{AcquireRequest, Acquired, Cluster, Lock, Mode, mono};
use my_lock::{client::Client, server::serve};
use std::error::Error;
use std::net::TcpListener;
use std::time::Duration;
use tokio::time::Instant;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let folder = std::env::temp_dir().join(format!("lock-{:x}", rand::random::<u64>()));
    let free_ports = (0..3).map(|_| TcpListener::bind("127.0.0.1:0")).collect::<Result<Vec<_>, _>>()?;
    let servers = free_ports.into_iter().map(|port| port.local_addr()).collect::<Result<_, _>>()?;
    let cluster = Cluster { servers, ttl: Duration::from_secs(30) };
    for index in 0..3 {
        let own = folder.join(index.to_string());
        std::fs::create_dir_all(&own)?;
        tokio::spawn(serve(cluster.clone(), index, own));
    }

    let result = take_turns(Client::new(cluster.clone()), Client::new(cluster)).await;
    // A slower server may still be writing.
    let _ = std::fs::remove_dir_all(folder);
    result
}

async fn take_turns(first: Client, second: Client) -> Result<(), Box<dyn Error>> {
    let wait = |seconds| AcquireRequest {
        name: "orders".into(),
        mode: Mode::Exclusive,
        wait_until: mono(Instant::now() + Duration::from_secs(seconds)),
        held: None,
    };
    let Acquired::Granted(held) = first.acquire(wait(60)).await else { Err("the free lock was refused")? };
    println!("the first client has the lock, with {:?}", held.token);
    let Acquired::Refused(_) = second.acquire(wait(0)).await else { Err("the lock was granted twice")? };
    println!("the second client is refused");
    println!("the first client releases: {:?}", first.release(&held.proof).await);
    let Acquired::Granted(next) = second.acquire(wait(60)).await else { Err("the free lock was refused")? };
    println!("the second client has the lock, with {:?}", next.token);
    if next.token > held.token { Ok(()) } else { Err("the token did not grow")? }
}
