//! Runs small programs on real tokio and in the simulator. Both have to see the same.

use super::on_tokio::{said, servers};
use fencepost_io::Cluster;
use fencepost_io::fs::{self, File};
use fencepost_io::net::{TcpListener, TcpStream};
use std::fmt::Debug;
use std::io::{self, SeekFrom};
use std::net::SocketAddr;
use std::path::Path;
use tokio::io::{AsyncReadExt, AsyncSeekExt, AsyncWriteExt};

#[derive(Default)]
struct Seen(Vec<String>);

impl Seen {
    fn add(&mut self, result: io::Result<impl Debug>) {
        self.0.push(format!("{:?}", result.map_err(|error| error.kind())));
    }
}

async fn use_files(folder: &Path) -> io::Result<Seen> {
    let (mut seen, a, b) = (Seen::default(), folder.join("a"), folder.join("deep/er/b"));
    seen.add(fs::read(&a).await);
    seen.add(fs::write(&b, "x").await);
    fs::create_dir_all(folder.join("deep/er")).await?;
    fs::write(&a, "0123456789").await?;
    seen.add(File::options().write(true).create_new(true).open(&a).await.map(drop));
    seen.add(File::options().create(true).read(true).open(&a).await.map(drop));
    let mut file = File::options().read(true).write(true).open(&a).await?;
    seen.add(file.seek(SeekFrom::End(-3)).await);
    file.write_all(b"abcde").await?;
    file.flush().await?;
    seen.add(file.seek(SeekFrom::Current(-20)).await);
    seen.add(fs::rename(&a, &b).await);
    file.seek(SeekFrom::Start(14)).await?;
    file.write_all(b"!").await?;
    file.sync_all().await?;
    seen.add(fs::read_to_string(&b).await);
    file.set_len(2).await?;
    let mut appending = File::options().append(true).open(&b).await?;
    appending.write_all(b"+").await?;
    appending.flush().await?;
    seen.add(fs::try_exists(&a).await);
    seen.add(fs::remove_file(&b).await);
    seen.add(fs::remove_file(&b).await);
    file.rewind().await?;
    let mut text = String::new();
    seen.add(file.read_to_string(&mut text).await.map(|_| text));
    seen.add(fs::read(folder).await);
    seen.add(File::open(folder).await?.sync_all().await);
    Ok(seen)
}

/// Answers each connection, once the caller has stopped writing, with what it has read.
async fn echo(listener: TcpListener) -> io::Result<()> {
    loop {
        let (mut stream, mut bytes) = (listener.accept().await?.0, Vec::new());
        stream.read_to_end(&mut bytes).await?;
        stream.write_all(&bytes).await?;
    }
}

async fn use_sockets(server: SocketAddr, closed: SocketAddr) -> io::Result<Seen> {
    let mut seen = Seen::default();
    seen.add(TcpStream::connect(closed).await.map(drop));
    let mut stream = TcpStream::connect(server).await?;
    seen.add(stream.peer_addr().map(|peer| peer == server));
    stream.write_all(b"one ").await?;
    stream.write_all(b"two").await?;
    stream.shutdown().await?;
    seen.add(stream.write_all(b"three").await);
    seen.add(stream.read_u16().await);
    let mut rest = String::new();
    seen.add(stream.read_to_string(&mut rest).await.map(|_| rest));
    seen.add(stream.read_u8().await);
    let own = TcpListener::bind("127.0.0.1:0").await?;
    let address = own.local_addr()?;
    seen.add(TcpListener::bind(address).await.map(drop));
    tokio::spawn(echo(own));
    for address in [server, address] {
        let (mut reader, mut writer) = TcpStream::connect(address).await?.into_split();
        writer.write_u64(7).await?;
        drop(writer);
        seen.add(reader.read_u64().await);
    }
    Ok(seen)
}

fn log(Seen(lines): Seen) {
    lines.iter().for_each(|line| tracing::info!("{line}"));
}

fn of_second_server(Seen(lines): Seen) -> Vec<String> {
    lines.iter().map(|line| format!("node-2: {line}")).collect()
}

#[tokio::test]
async fn files_behave_as_on_linux() {
    let real = use_files(tempfile::tempdir().unwrap().path()).await.unwrap();
    let simulated = servers(
        async |_, index| if index == 1 { use_files("/data".as_ref()).await.map(log) } else { Ok(()) },
    );
    assert_eq!(said(simulated, "length = '1s'"), of_second_server(real));
}

#[tokio::test]
async fn sockets_behave_as_on_linux() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    // A bound socket that does not listen refuses connections, and keeps its port from other tests.
    let closed = tokio::net::TcpSocket::new_v4().unwrap();
    closed.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(echo(listener));
    let real = use_sockets(address, closed.local_addr().unwrap()).await.unwrap();
    let simulated = servers(async |cluster: Cluster, index| match (index, cluster.servers[0]) {
        (0, server) => echo(TcpListener::bind(server).await?).await,
        (_, server) => use_sockets(server, SocketAddr::new(server.ip(), 1)).await.map(log),
    });
    assert_eq!(said(simulated, "length = '1s'"), of_second_server(real));
}
