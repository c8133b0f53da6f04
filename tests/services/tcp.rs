//! TCP keeps no bounds between messages. Each test has a reader that relies on them, and its correct twin.

use super::Trial;
use super::on_tokio::servers;
use fencepost_io::net::{TcpListener, TcpStream};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{sleep, timeout};

const SEEDS: u64 = 24;
const MESSAGE: &[u8] = b"12345678";

/// The number of runs in which `read` does not return each of the messages, which are sent 10 ms apart.
fn failures(
    read: impl AsyncFn(&mut TcpStream) -> io::Result<Vec<u8>> + Copy + Send + Sync + 'static,
) -> usize {
    let service = servers(move |cluster, index| async move {
        let mut stream = match index {
            0 => TcpListener::bind(cluster.servers[0]).await?.accept().await?.0,
            _ => TcpStream::connect(cluster.servers[0]).await?,
        };
        for _ in 0..20 {
            if index == 0 {
                assert_eq!(read(&mut stream).await?, MESSAGE);
            } else {
                stream.write_all(MESSAGE).await?;
                sleep(Duration::from_millis(10)).await;
            }
        }
        Ok(())
    });
    Trial::of(service, "length = '1s'").violations("well-behaved", SEEDS)
}

async fn read_once(stream: &mut TcpStream) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::with_capacity(100);
    stream.read_buf(&mut bytes).await.map(|_| bytes)
}

async fn read_exactly(stream: &mut TcpStream) -> io::Result<Vec<u8>> {
    Ok(stream.read_u64().await?.to_be_bytes().into())
}

#[test]
fn some_runs_split_messages_with_time_between_the_parts() {
    assert!((1..SEEDS as usize).contains(&failures(read_once)));
    let cancelling = async |stream: &mut TcpStream| loop {
        if let Ok(read) = timeout(Duration::from_millis(1), read_exactly(stream)).await {
            return read;
        }
    };
    assert!(failures(cancelling) > 0);
    assert_eq!(failures(read_exactly), 0);
}

#[test]
fn a_read_joins_the_messages_that_wait() {
    let slow = |is_exact| {
        failures(async move |stream: &mut TcpStream| {
            sleep(Duration::from_millis(30)).await;
            if is_exact { read_exactly(stream).await } else { read_once(stream).await }
        })
    };
    assert_eq!([slow(false), slow(true)], [SEEDS as usize, 0]);
}
