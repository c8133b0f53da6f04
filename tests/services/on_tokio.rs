//! Tests how code on tokio meets time, faults and the end of the simulation.

use super::Trial;
use fencepost::model::Finding;
use fencepost::sim::Service;
use fencepost_io::net::{TcpListener, TcpStream};
use fencepost_io::{AcquireRequest, Acquired, Cluster, Extended, Grant, Lease, Lock, Refusal, Released};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, sleep, sleep_until};
use tracing::info;

/// A client that waits in vain, without a message.
pub struct Idle;

impl Lock for Idle {
    type Proof = ();

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<()> {
        sleep_until(fencepost_io::instant(ask.wait_until)).await;
        Acquired::Refused(Refusal::TimedOut)
    }

    async fn extend(&self, (): &()) -> Extended {
        Extended::NotHeld
    }

    async fn release(&self, (): &()) -> Released {
        Released::NotHeld
    }
}

/// Two servers that run `main` and then do nothing.
pub fn servers<F: Future<Output = io::Result<()>> + 'static>(
    main: impl Fn(Cluster, usize) -> F + Copy + Send + Sync + 'static,
) -> Service {
    let serve = move |cluster, index, _| async move {
        main(cluster, index).await?;
        std::future::pending::<io::Result<()>>().await
    };
    fencepost_io::service(2, serve, |_| Idle)
}

/// Like [`servers`], but only the first runs `main`.
pub fn server<F: Future<Output = io::Result<()>> + 'static>(
    main: impl Fn() -> F + Copy + Send + Sync + 'static,
) -> Service {
    servers(move |_, index| async move { if index == 0 { main().await } else { Ok(()) } })
}

/// The log of the first run, without levels and modules.
fn said(service: Service, scenario: &str) -> Vec<String> {
    let short =
        |line: &String| format!("{}: {}", line.split(' ').next().unwrap(), line.split_once(": ").unwrap().1);
    Trial::of(service, scenario).log().iter().map(short).collect()
}

const SECOND: &str = "length = '1s'\n";

#[test]
fn timers_fire_on_time_and_an_idle_hour_takes_few_steps() {
    let service = || {
        servers(async |_, index| {
            let began = Instant::now();
            for millis in [1, 7, 3_599_000].into_iter().filter(|_| index == 0) {
                sleep(Duration::from_millis(millis)).await;
                info!("{:?}", began.elapsed());
            }
            Ok(())
        })
    };
    let hour = "length = '1h'\n[clients]\ncount = 1\n[workload]\nper-owner = 1\npatience = '1s'";
    assert_eq!(said(service(), hour), ["node-1: 1ms", "node-1: 8ms", "node-1: 3599.008s"]);
    let steps = Trial::of(service(), hour).run(0, false).steps;
    assert!(steps < 1_000, "{steps}");
}

#[test]
fn select_follows_the_seed() {
    let service = servers(async |_, _| {
        for _ in 0..20 {
            let millis = tokio::select! { () = async {} => 1, () = async {} => 50 };
            sleep(Duration::from_millis(millis)).await;
            info!("{millis}");
        }
        Ok(())
    });
    let trial = Trial::of(service, SECOND);
    let log = trial.log();
    assert!(log.iter().any(|it| it.ends_with(" 1")) && log.iter().any(|it| it.ends_with(" 50")), "{log:?}");
    assert_eq!(log, trial.log());
}

#[test]
fn a_peer_sees_a_kill_at_once_and_a_power_cut_only_when_it_writes() {
    let service = || {
        servers(async |cluster: Cluster, index| {
            if index == 0 {
                let listener = TcpListener::bind(cluster.servers[0]).await?;
                return listener.accept().await?.0.read_u8().await.map(drop);
            }
            let (mut stream, mut byte) = (TcpStream::connect(cluster.servers[0]).await?, [0]);
            info!(
                "{:?}",
                tokio::time::timeout(Duration::from_millis(500), stream.read(&mut byte)).await.ok()
            );
            let written = stream.write_all(b"?").await.map_err(|it| it.kind());
            info!("{written:?} {:?}", stream.read(&mut byte).await.map_err(|it| it.kind()));
            Ok(())
        })
    };
    let after = |fault| {
        let table =
            format!("[[fault]]\nat = '100ms'\n{fault} = {{ who = 'node-1', restart-after = '10ms' }}");
        said(service(), &[SECOND, &table].concat())
    };
    assert_eq!(after("kill"), ["node-2: Some(Ok(0))", "node-2: Ok(()) Ok(0)"]);
    assert_eq!(after("power-cut"), ["node-2: None", "node-2: Ok(()) Err(ConnectionReset)"]);
}

#[test]
fn code_that_misbehaves_is_a_finding() {
    let finding = |service| Trial::of(service, SECOND).finding();
    let (panics, line) = (async || panic!("in a task"), line!());
    let in_task = fencepost_io::service(1, move |_, _, _| tokio::spawn(panics()), |_| Idle);
    assert_eq!(finding(in_task), Finding::ServerPanicked(format!("{}:{line}: in a task", file!())));
    let fails = servers(async |_, _| Err(io::Error::other("no luck")));
    assert_eq!(
        finding(fails),
        Finding::ServerPanicked("its main function returned an error: no luck".into())
    );
    let spins = servers(async |_, _| {
        loop {
            tokio::task::yield_now().await;
        }
    });
    assert_eq!(finding(spins), Finding::Spun);
    let on_thread = || server(async || tokio::fs::read("x").await.map(drop));
    assert_eq!(finding(on_thread()), Finding::StartedThread);
    assert!(super::blame(on_thread(), 0.01).contains("`fencepost_io::fs`"));
}

#[test]
fn real_sockets_files_and_names_are_refused_with_their_cure() {
    let doubt = |service| Trial::of(service, SECOND).doubt();
    let socket = servers(async |_, _| tokio::net::TcpListener::bind("127.0.0.1:0").await.map(drop));
    assert!(doubt(socket).contains("`fencepost_io::net`"));
    let blocking =
        servers(async |cluster: Cluster, _| std::net::TcpStream::connect(cluster.servers[0]).map(drop));
    assert!(doubt(blocking).contains("--template redis-crate"));
    let datagrams = servers(async |_, _| tokio::net::UdpSocket::bind("127.0.0.1:0").await.map(drop));
    assert!(doubt(datagrams).contains("not TCP"));
    let file = servers(async |_, _| std::fs::write("/dev/null", "x"));
    assert!(doubt(file).contains("`fencepost_io::fs`"));
    let name = servers(async |_, _| TcpListener::bind("localhost:0").await.map(drop));
    assert!(doubt(name).contains("host name"));
}

#[test]
fn std_can_neither_change_the_real_disk_nor_look_there_for_the_files_of_a_server() {
    use std::fs;
    use std::path::Path;
    type Call = fn(&Path) -> bool;
    let folder = tempfile::tempdir().unwrap();
    let real: &Path = Box::leak(folder.path().join("real").into_boxed_path());
    fs::write(real, "settings").unwrap();
    let trial = |call: Call, path: &'static Path| {
        let service = server(move || async move {
            fencepost_io::fs::write("own", "").await?;
            assert!(call(path));
            Ok(())
        });
        Trial::of(service, SECOND)
    };
    let looks: [Call; 5] = [
        Path::exists,
        |path| fs::read(path).is_ok(),
        |path| path.canonicalize().is_ok(),
        |path| path.read_dir().is_err(),
        |path| path.read_link().is_err(),
    ];
    for look in looks {
        assert_eq!(trial(look, real).violations("well-behaved", 1), 0);
        for own in ["/data/missing", "own"] {
            assert!(trial(look, own.as_ref()).doubt().contains("`fencepost_io::fs`"));
        }
    }
    let changes: [Call; 7] = [
        |path| fs::remove_file(path).is_ok(),
        |path| fs::remove_dir_all(path.parent().unwrap()).is_ok(),
        |path| fs::rename(path, path.with_extension("new")).is_ok(),
        |path| fs::hard_link(path, path.with_extension("new")).is_ok(),
        |path| fs::copy(path, path.with_extension("new")).is_ok(),
        |path| fs::create_dir_all(path.with_extension("new")).is_ok(),
        |path| fs::set_permissions(path, path.metadata().unwrap().permissions()).is_ok(),
    ];
    for change in changes {
        assert!(trial(change, real).doubt().contains("`fencepost_io::fs`"));
        assert!(real.exists() && folder.path().read_dir().unwrap().count() == 1);
    }
}

/// Gets every lock without asking, and keeps it through a task that stops when its proof is dropped.
struct Renewing(fn(&Lease));

struct Renewal(tokio::task::JoinHandle<()>);

impl Drop for Renewal {
    fn drop(&mut self) {
        self.0.abort();
        tokio::spawn(async { info!("dropped") });
    }
}

impl Lock for Renewing {
    type Proof = Renewal;

    async fn acquire(&self, _: AcquireRequest) -> Acquired<Renewal> {
        let lease = Lease::until(Some(fencepost_io::mono(Instant::now() + Duration::from_millis(200))));
        let (shared, change) = (lease.clone(), self.0);
        let renewal = Renewal(tokio::task::spawn_local(async move {
            sleep(Duration::from_millis(100)).await;
            change(&shared);
        }));
        Acquired::Granted(Grant::new(renewal, lease, None))
    }

    async fn extend(&self, _: &Renewal) -> Extended {
        Extended::Unreachable
    }

    async fn release(&self, _: &Renewal) -> Released {
        Released::Released
    }
}

#[test]
fn the_owner_hears_of_a_renewal_or_a_loss_and_proofs_are_dropped_on_tokio() {
    use fencepost::model::{BeliefEnd, ClientEvent::BeliefEnded, EventKind::Client};
    let trial = |change, fault: &str| {
        let service = fencepost_io::service(
            1,
            |_, _, _| std::future::pending::<io::Result<()>>(),
            move |_| Renewing(change),
        );
        Trial::of(
            service,
            &format!("{SECOND}[clients]\ncount = 1\n[workload]\nhold = '500ms'\nper-owner = 1\n{fault}"),
        )
    };
    let end = |change| {
        trial(change, "").run(0, true).history.iter().find_map(|event| match event.kind {
            Client(BeliefEnded { why, .. }) => Some(why),
            _ => None,
        })
    };
    assert_eq!(end(|_| {}), Some(BeliefEnd::DeadlinePassed));
    assert_eq!(end(|lease| lease.renew(None)), Some(BeliefEnd::Released));
    assert_eq!(end(Lease::lose), Some(BeliefEnd::Lost));
    assert!(trial(|_| {}, "").log().iter().any(|line| line.starts_with("c1") && line.ends_with("dropped")));
    assert_eq!(
        trial(|_| {}, "[[fault]]\nat = '150ms'\nkill = { who = 'c1' }").violations("well-behaved", 3),
        0
    );
}
