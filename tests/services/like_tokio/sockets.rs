use super::{assert_reached, compare, log, seeds, shown};
use crate::services::on_tokio::{server, servers};
use fencepost_io::Cluster;
use fencepost_io::net::{TcpListener, TcpStream};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use std::io;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::{Instant, sleep, sleep_until};

/// The virtual time between two calls, in which all packets arrive.
const PAUSE: Duration = Duration::from_millis(50);

#[derive(Clone, Copy, Debug)]
enum Call {
    Write(usize),
    Read(usize),
    Shutdown,
    Close,
}

/// Calls for the two ends of a connection. None of them has to wait.
fn draw_calls(seed: u64) -> Vec<(usize, Call)> {
    let (mut rng, mut calls) = (StdRng::seed_from_u64(seed), Vec::new());
    let (mut unread, mut has_finished, mut closed) = ([0_usize; 2], [false; 2], None);
    while calls.len() < 12 {
        let (end, size) = (closed.map_or(rng.random_range(0..2), |end| 1 - end), rng.random_range(1..9));
        let call = match rng.random_range(0..14) {
            0 => Call::Shutdown,
            1 | 2 if closed.is_none() => Call::Close,
            3..9 if unread[end] > 0 || has_finished[1 - end] => Call::Read(2 * size),
            _ => Call::Write(size),
        };
        match call {
            Call::Write(size) => unread[1 - end] += size,
            Call::Read(size) => unread[end] = unread[end].saturating_sub(size),
            Call::Shutdown => has_finished[end] = true,
            Call::Close => (has_finished[end], closed) = (true, Some(end)),
        }
        calls.push((end, call));
    }
    calls
}

async fn make((end, call): (usize, Call), slot: &mut Option<impl AsyncRead + AsyncWrite + Unpin>) -> String {
    let (stream, mut bytes) = (slot.as_mut().unwrap(), [0; 16]);
    let result = match call {
        Call::Write(size) => shown(stream.write(&b"abcdefgh"[..size]).await),
        Call::Read(size) => shown(stream.read(&mut bytes[..size]).await.map(|count| &bytes[..count])),
        Call::Shutdown => shown(stream.shutdown().await),
        Call::Close => {
            *slot = None;
            "done".to_owned()
        }
    };
    format!("{end} {call:?} {result}")
}

async fn on_one_machine(seed: u64, pause: Duration) -> io::Result<Vec<String>> {
    let (listener, mut seen) = (TcpListener::bind("127.0.0.1:0").await?, Vec::new());
    let ends = [TcpStream::connect(listener.local_addr()?).await?, listener.accept().await?.0];
    ends.iter().try_for_each(|end| end.set_nodelay(true))?;
    let mut ends = ends.map(Some);
    for call in draw_calls(seed) {
        seen.push(make(call, &mut ends[call.0]).await);
        sleep(pause).await;
    }
    Ok(seen)
}

/// With `is_plain`, the caller uses tokio's own stream, as a library does.
async fn on_two_machines(seed: u64, cluster: Cluster, index: usize, is_plain: bool) -> io::Result<()> {
    let (began, address) = (Instant::now(), cluster.servers[0]);
    match index {
        0 => take_turns(seed, began, index, TcpListener::bind(address).await?.accept().await?.0).await,
        _ if is_plain => take_turns(seed, began, index, tokio::net::TcpStream::connect(address).await?).await,
        _ => take_turns(seed, began, index, TcpStream::connect(address).await?).await,
    }
}

async fn take_turns(
    seed: u64,
    began: Instant,
    index: usize,
    end: impl AsyncRead + AsyncWrite + Unpin,
) -> io::Result<()> {
    let mut end = Some(end);
    for (turn, call) in (1..).zip(draw_calls(seed)).filter(|(_, call)| call.0 == index) {
        sleep_until(began + PAUSE * turn).await;
        log(vec![make(call, &mut end).await]);
    }
    std::future::pending().await
}

#[tokio::test]
async fn connections_behave_as_on_linux() {
    let mut all = Vec::new();
    for seed in seeds(40) {
        // Other tests start processes, which delay a close while they have a copy of the socket. So two runs must agree.
        let (mut earlier, mut real) = (None, Vec::new());
        while earlier.as_ref() != Some(&real) {
            earlier = Some(std::mem::replace(
                &mut real,
                on_one_machine(seed, Duration::from_millis(1)).await.unwrap(),
            ));
        }
        compare(&real, server(move || async move { on_one_machine(seed, PAUSE).await.map(log) }), seed);
        for is_plain in [false, true] {
            compare(
                &real,
                servers(move |cluster, index| on_two_machines(seed, cluster, index, is_plain)),
                seed,
            );
        }
        all.extend(real);
    }
    assert_reached(&all, &["ConnectionReset", "BrokenPipe", "Ok([])"]);
}

/// Takes the stream out of tokio and puts it back, as the crate `redis` does to set its options.
fn use_options(stream: tokio::net::TcpStream) -> io::Result<[bool; 3]> {
    let (peer, before) = (stream.peer_addr()?, stream.nodelay()?);
    let plain = stream.into_std()?;
    plain.set_nodelay(true)?;
    let stream = tokio::net::TcpStream::from_std(plain)?;
    Ok([before, stream.nodelay()?, stream.peer_addr()? == peer && stream.local_addr()? != peer])
}

async fn use_addresses_and_halves(closed: SocketAddr) -> io::Result<Vec<String>> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    let (stream, mut accepted) = (TcpStream::connect(address).await?, listener.accept().await?.0);
    let peer = stream.peer_addr()?;
    let (mut reader, _) = stream.into_split();
    Ok(vec![
        shown(Ok(peer == address)),
        shown(TcpStream::connect(closed).await.map(drop)),
        shown(tokio::net::TcpStream::connect(closed).await.map(drop)),
        shown(use_options(tokio::net::TcpStream::connect(address).await?)),
        shown(TcpListener::bind(address).await.map(drop)),
        shown(accepted.read_u8().await),
        shown(accepted.write_u8(7).await),
        shown(reader.read_u8().await),
    ])
}

#[tokio::test]
async fn addresses_and_halves_behave_as_on_linux() {
    // A bound socket that does not listen refuses connections, and keeps its port from other tests.
    let closed = tokio::net::TcpSocket::new_v4().unwrap();
    closed.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let real = use_addresses_and_halves(closed.local_addr().unwrap()).await.unwrap();
    let simulated = servers(async |cluster: Cluster, index| match index {
        0 => use_addresses_and_halves(cluster.servers[1]).await.map(log),
        _ => Ok(()),
    });
    compare(&real, simulated, 0);
}
