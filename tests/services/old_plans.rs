//! Plans before format 3 keep their milder disk and TCP. The digests are those of the last version that made such plans.

use super::Trial;
use fencepost::sim::Runtime;
use fencepost_io::fs::{self, File};
use fencepost_io::net::{TcpListener, TcpStream};
use std::io::{self, SeekFrom};
use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncSeekExt, AsyncWriteExt};
use tokio::time::{sleep, timeout};

/// Sleeps for a time that depends on the result, so that the result changes the digest of the run.
async fn note(result: io::Result<Vec<u8>>) {
    let bytes = result.unwrap_or_else(|error| format!("{:?}", error.kind()).into());
    let sum = bytes.iter().fold(0, |sum, byte| (sum * 3 + u64::from(*byte) + 1) % 17);
    sleep(Duration::from_millis(sum)).await;
}

async fn change_files(byte: u8) -> io::Result<Vec<u8>> {
    let [name, other] = [byte % 3, byte / 3 % 3].map(|it| ["a", "b", "d/c"][usize::from(it)]);
    let mut file = File::options().read(true).write(true).append(byte < 99).create(true).open(name).await?;
    match byte / 9 % 9 {
        0 => file.set_len(u64::from(byte % 7)).await?,
        1 => fs::rename(name, other).await?,
        2 => fs::remove_file(other).await?,
        3 => file.sync_all().await?,
        4 => fs::create_dir_all("d").await?,
        5 => fs::write(name, [byte; 4]).await?,
        _ => file.write_all(&[byte; 5]).await?,
    }
    file.seek(SeekFrom::Start(1)).await?;
    let mut bytes = fs::read(other).await?;
    file.read_to_end(&mut bytes).await.map(|_| bytes)
}

async fn call(server: SocketAddr, round: u8) -> io::Result<Vec<u8>> {
    let (mut stream, mut answer) = (TcpStream::connect(server).await?, Vec::with_capacity(9));
    for _ in 0..=round % 3 {
        stream.write_all(&[round.wrapping_mul(37); 2]).await?;
        sleep(Duration::from_millis(5)).await;
    }
    stream.read_buf(&mut answer).await?;
    stream.read_buf(&mut answer).await.map(|_| answer)
}

async fn answer(mut stream: TcpStream) -> io::Result<()> {
    let byte = stream.read_u8().await?;
    stream.write_u8(1).await?;
    note(change_files(byte).await).await;
    stream.write_u8(2).await
}

#[test]
fn a_service_on_tokio_replays_as_it_did() {
    let service = super::on_tokio::servers(async |cluster: fencepost_io::Cluster, index| {
        let listener = TcpListener::bind(cluster.servers[index]).await?;
        tokio::spawn(async move {
            for round in 0..200 {
                let called = timeout(Duration::from_millis(50), call(cluster.servers[0], round)).await;
                note(called.unwrap_or_else(|late| Err(late.into()))).await;
            }
        });
        loop {
            tokio::spawn(answer(listener.accept().await?.0));
        }
    });
    let faults = ["power-cut", "kill"].map(|fault| {
        format!("[[fault]]\nevery = {{ min = '100ms', max = '600ms' }}\n{fault} = {{ who = 'node-1', restart-after = '5ms' }}\n")
    });
    let trial = Trial::of(service, &format!("length = '4s'\n{}", faults.concat()));
    let digest = |format| {
        (0..8).fold(0, |all, seed| {
            let rules = fencepost::model::SimulationRules::of_format(format);
            let plan = fencepost::model::Plan { rules, ..trial.scenario.plan("mine", seed) };
            all ^ fencepost_sweep::run_guarded(&trial.catalogue, &plan, Runtime::best(), false)
                .unwrap()
                .digest
        })
    };
    assert_eq!([digest(1), digest(2)], [13_747_833_136_396_004_854, 12_241_452_365_400_699_661]);
    assert_ne!(digest(3), digest(2));
}
