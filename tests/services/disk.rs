//! Tests what crashes and faults of the disk do to the files of a server on tokio.

use super::Trial;
use super::on_tokio::server;
use fencepost::model::{EventKind, TraceEvent};
use fencepost::sim::Service;
use fencepost_io::fs::{self, File};
use std::cell::Cell;
use std::collections::BTreeSet;
use std::io;
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::time::sleep;
use tracing::info;

const SEEDS: u64 = 60;
const DISK_ERROR: &str = "[[fault]]\nat = '90ms'\ndisk-error = { who = 'node-1', hold = '60ms' }\n";

trait Change: AsyncFn() -> io::Result<()> + Copy + Send + Sync + 'static {}

impl<F: AsyncFn() -> io::Result<()> + Copy + Send + Sync + 'static> Change for F {}

fn crash(fault: &str, at: &str) -> String {
    format!("[[fault]]\nat = '{at}'\n{fault} = {{ who = 'node-1', restart-after = '1ms' }}\n")
}

fn trial(service: Service, faults: &str) -> Trial {
    Trial::of(service, &format!("length = '600ms'\nclients.count = 1\n{faults}"))
}

async fn sync(path: &str) -> io::Result<()> {
    File::open(path).await?.sync_all().await
}

async fn overwrite(text: &str) -> io::Result<File> {
    let mut file = File::options().write(true).open("f").await?;
    file.write_all(text.as_bytes()).await?;
    file.flush().await.map(|()| file)
}

async fn replace() -> io::Result<()> {
    fs::write("g", "new").await?;
    sync("g").await?;
    fs::rename("g", "f").await
}

/// A server that saves `old` in the file `f`, and makes a change at 100 ms. After a restart, it logs the file.
fn changing(change: impl Change) -> Service {
    server(move || async move {
        let later = sleep(Duration::from_millis(100));
        if let Ok(bytes) = fs::read("f").await {
            info!("<{}>", String::from_utf8_lossy(&bytes).replace('\0', "0"));
            return Ok(());
        }
        fs::write("f", "old").await?;
        sync("f").await?;
        sync(".").await?;
        later.await;
        change().await
    })
}

/// All contents that the last life of the server finds in some run.
fn left(change: impl Change, faults: &str) -> String {
    let trial = trial(changing(change), faults);
    BTreeSet::from_iter((0..SEEDS).map(|seed| trial.messages(seed).pop().unwrap())).into_iter().collect()
}

fn after_power_cut(change: impl Change) -> String {
    left(change, &crash("power-cut", "500ms"))
}

/// Everything that the stories say about files.
fn told(trial: &Trial) -> String {
    let events = (0..SEEDS).flat_map(|seed| trial.run(seed, true).history.to_vec());
    let lines = events.filter_map(|event| match event.kind {
        EventKind::Trace(TraceEvent::File { what, .. }) => Some(format!("{what}\n")),
        _ => None,
    });
    BTreeSet::from_iter(lines).into_iter().collect()
}

/// These states were measured on an image of ext4 with default options.
#[test]
fn a_power_cut_can_leave_each_state_that_ext4_left() {
    for (left, measured) in [
        (after_power_cut(replace), "<old>"),
        (
            after_power_cut(async || replace().await.and(fs::write("h", "x").await).and(sync("h").await)),
            "<old>",
        ),
        (after_power_cut(async || fs::write("f", "new").await), "<>"),
        (after_power_cut(async || overwrite("newer").await.map(drop)), "<new>"),
        (after_power_cut(async || overwrite("ne_").await?.set_len(2).await), "<ne>"),
        (after_power_cut(async || fs::write("g", "new").await.and(fs::rename("g", "f").await)), "<new>"),
    ] {
        assert!(left.contains(measured) && !left.contains("<ol>"), "{measured} in {left}");
    }
}

#[test]
fn only_a_power_cut_loses_changes_and_only_those_that_were_not_synced() {
    assert_eq!(after_power_cut(async || replace().await.and(sync("f").await)), "<new><old>");
    assert_eq!(after_power_cut(async || replace().await.and(sync(".").await)), "<new>");
    assert_eq!(left(async || fs::write("f", "new").await, &crash("kill", "500ms")), "<new>");
    let story = told(&trial(changing(replace), &crash("power-cut", "500ms")));
    assert_eq!(story, "lost the creation of `g`\nlost the rename of `g` to `f`\n");
}

#[test]
fn a_kill_can_fall_between_two_calls() {
    let kill = crash("kill", "100080us");
    assert!(left(async || fs::write("f", "new").await, &kill).contains("<>"));
    assert!(!left(replace, &kill).contains("<>"));
}

#[test]
fn a_kill_during_a_sync_saves_nothing() {
    let save = async || overwrite("new").await?.sync_all().await;
    let stall = "[[fault]]\nat = '90ms'\nstall = { who = 'node-1', hold = '100ms' }\n";
    let killed_at = |at| left(save, &[stall, &crash("kill", at), &crash("power-cut", "500ms")].concat());
    assert_eq!([killed_at("150ms"), killed_at("300ms")], ["<new><old>", "<new>"]);
}

#[test]
fn a_write_without_a_flush_can_miss_the_sync_of_another_handle() {
    let unflushed = async || {
        File::options().write(true).open("f").await?.write_all(b"new").await?;
        sync("f").await
    };
    assert_eq!(after_power_cut(unflushed), "<new><old>");
    assert_eq!(after_power_cut(async || overwrite("new").await.and(sync("f").await)), "<new>");
}

#[test]
fn other_tasks_run_during_a_call() {
    let races = |writes_first: bool| {
        let service = server(move || async move {
            let is_held = Cell::new(false);
            let take = async || {
                let is_free = !is_held.replace(is_held.get() || !writes_first);
                fs::write("f", "held").await.unwrap();
                is_held.set(true);
                is_free
            };
            assert_ne!(tokio::join!(take(), take()), (true, true));
            Ok(())
        });
        trial(service, "").violations("well-behaved", 3)
    };
    assert_eq!([races(true), races(false)], [3, 0]);
}

#[test]
fn after_a_failed_sync_the_data_has_to_be_written_again() {
    let faults = [DISK_ERROR, &crash("power-cut", "500ms")].concat();
    let retrying = |writes_again: bool| {
        let save = async move || {
            while overwrite("new").await.is_err() {}
            while sync("f").await.is_err() {
                assert_eq!(fs::read("f").await?, b"new");
                while writes_again && overwrite("new").await.is_err() {}
            }
            Ok(())
        };
        left(save, &faults)
    };
    assert_eq!([retrying(false), retrying(true)], ["<new><old>", "<new>"]);
}

#[test]
fn a_server_may_stop_at_a_disk_error_but_has_to_start_again() {
    let panics = async || Ok(tokio::spawn(async { replace().await.unwrap() }).await?);
    for service in [changing(replace), changing(panics)] {
        let trial = trial(service, DISK_ERROR);
        assert_eq!(trial.violations("well-behaved", SEEDS), 0);
        assert!((0..9).any(|seed| trial.messages(seed) == ["<old>"]));
        let story = told(&trial);
        assert!(["sync `g`", "write to `g` after", "stopped"].iter().all(|it| story.contains(it)), "{story}");
    }
    let chokes = server(async || {
        assert!(!fs::try_exists("g").await?, "a temporary file is left");
        sleep(Duration::from_millis(100)).await;
        replace().await
    });
    assert!(trial(chokes, DISK_ERROR).violations("well-behaved", 9) > 0);
    let fails_anyway = changing(async || Err(io::Error::other("no fault of the disk")));
    assert_eq!(trial(fails_anyway, DISK_ERROR).violations("well-behaved", 3), 3);
}

#[test]
fn corrupt_and_wipe_harm_synced_files() {
    let struck = |fault| {
        trial(changing(async || Ok(())).tolerating_corruption().tolerating_wipe(), &crash(fault, "500ms"))
    };
    assert_eq!(struck("power-cut").messages(0), ["<old>"]);
    assert!(matches!(&struck("corrupt").messages(0)[..], [found] if found != "<old>"));
    assert!(told(&struck("corrupt")).contains("has a flipped bit in byte 0 of `f`"));
    assert_eq!(struck("wipe").messages(0), [""; 0]);
    assert_eq!(told(&struck("wipe")), "lost all its files\n");
}
