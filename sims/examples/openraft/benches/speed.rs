//! Measures code on tokio in the simulator: openraft beside the shipped Raft lock, and an echo server beside
//! madsim-tokio. It prints the aims beside the ratios.

use fencepost::Catalogue;
use fencepost::scenario::parse;
use fencepost::sim::{RunOptions, run};
use fencepost_io::{AcquireRequest, Acquired, Cluster, Extended, Lock, Refusal, Released};
use std::io;
use std::net::SocketAddr;
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

const ROUNDS: usize = 7;
const SEEDS: u64 = 20;
const ECHOES: u32 = 1_000;

/// The same program for both runtimes: a client calls a server again and again, and sleeps in between.
macro_rules! echo {
    ($name:ident, $net:path, $time:path) => {
        mod $name {
            use super::*;
            use $net as net;
            use $time as time;

            pub async fn serve(address: SocketAddr) -> io::Result<()> {
                let listener = net::TcpListener::bind(address).await?;
                let mut stream = listener.accept().await?.0;
                while let Ok(number) = stream.read_u32().await {
                    stream.write_u32(number).await?;
                    stream.flush().await?;
                }
                std::future::pending().await
            }

            pub async fn call(server: SocketAddr, pause: Duration) -> io::Result<()> {
                time::sleep(pause).await;
                let mut stream = net::TcpStream::connect(server).await?;
                for number in 0..ECHOES {
                    stream.write_u32(number).await?;
                    stream.flush().await?;
                    assert_eq!(stream.read_u32().await?, number);
                    time::sleep(pause).await;
                }
                Ok(())
            }
        }
    };
}

echo!(on_tokio, fencepost_io::net, tokio::time);
echo!(on_madsim, madsim_tokio::net, madsim_tokio::time);

/// A client that never gets the lock, and says nothing to the servers.
struct Bystander;

impl Lock for Bystander {
    type Proof = ();

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<()> {
        tokio::time::sleep_until(fencepost_io::instant(ask.wait_until)).await;
        Acquired::Refused(Refusal::TimedOut)
    }

    async fn extend(&self, (): &()) -> Extended {
        Extended::NotHeld
    }

    async fn release(&self, (): &()) -> Released {
        Released::NotHeld
    }
}

fn runs<'a>(catalogue: &'a Catalogue, text: &str, lock: &'a str) -> Box<dyn Fn(u64) -> u64 + 'a> {
    let scenario = parse("speed", "speed.toml", text, &catalogue.vocabulary()).unwrap();
    Box::new(move |seed| {
        let plan = scenario.plan(lock, seed);
        let workload = catalogue.workload(&plan.workload.name).unwrap();
        run(&plan, catalogue.system(lock).unwrap(), workload, RunOptions::default()).messages
    })
}

fn echo_on_tokio(pause: Duration) -> fencepost::sim::Service {
    let serve = move |Cluster { servers, .. }, index, _| async move {
        if index == 0 { on_tokio::serve(servers[0]).await } else { on_tokio::call(servers[0], pause).await }?;
        std::future::pending::<io::Result<()>>().await
    };
    fencepost_io::service(2, serve, |_| Bystander)
}

fn echo_on_madsim(pause: Duration) -> Box<dyn Fn(u64) -> u64> {
    Box::new(move |seed| {
        let runtime = madsim::runtime::Runtime::with_seed_and_config(seed, madsim::Config::default());
        let server: SocketAddr = "10.0.0.1:7000".parse().unwrap();
        runtime.create_node().ip(server.ip()).build().spawn(on_madsim::serve(server));
        let client = runtime.create_node().ip([10, 0, 0, 2].into()).build();
        runtime.block_on(client.spawn(on_madsim::call(server, pause))).unwrap().unwrap();
        2 * u64::from(ECHOES)
    })
}

fn main() {
    let [short, long] = [Duration::from_millis(10), Duration::from_secs(3)];
    let catalogue = fencepost::catalogue().with("openraft", openraft_lock::system(None));
    let catalogue = catalogue.with("busy", echo_on_tokio(short)).with("idle", echo_on_tokio(long));
    let echo = |lock, length| {
        let head = format!("title = 'Echo'\nlock = '{lock}'\nlength = '{length}'\n");
        runs(&catalogue, &(head + "[clients]\ncount = 1\n[workload]\nper-owner = 1\npatience = '10s'"), lock)
    };
    let rows = [
        ("raft, 10 s with faults", runs(&catalogue, include_str!("../faults.toml"), "raft")),
        ("openraft, the same", runs(&catalogue, include_str!("../faults.toml"), "openraft")),
        ("1,000 echoes, 10 ms apart", echo("busy", "20s")),
        ("the same, 3 s apart", echo("idle", "1h")),
        ("madsim-tokio, 10 ms apart", echo_on_madsim(short)),
        ("madsim-tokio, 3 s apart", echo_on_madsim(long)),
    ];
    // The rows take turns, so that a busy machine slows all of them alike.
    let mut times = rows.each_ref().map(|_| Vec::new());
    let mut messages = [0; 6];
    for (index, (_, run)) in (0..ROUNDS).flat_map(|_| rows.iter().enumerate()) {
        let began = Instant::now();
        messages[index] = (0..SEEDS).map(run).sum::<u64>() / SEEDS;
        times[index].push(began.elapsed());
    }
    let rates = times.map(|mut times| {
        times.sort();
        SEEDS as f64 / times[ROUNDS / 2].as_secs_f64()
    });
    for (((name, _), rate), messages) in rows.iter().zip(rates).zip(messages) {
        println!("{name:<28} {rate:>7.0} runs/s {messages:>7} messages");
    }
    println!("openraft makes {:.2} times the runs of raft; the aim is at least 0.125", rates[1] / rates[0]);
    let [busy, idle] = [rates[4] / rates[2], rates[5] / rates[3]];
    println!("the echoes take {busy:.2} and {idle:.2} times the time of madsim-tokio; the aim is at most 4");
}
