//! Tests of parsing job files and the logs that they name, and of their error messages.

#[path = "../../../fencepost-scenario/tests/it/edited.rs"]
mod edited;
mod garbage;
mod gc_logs;
#[path = "../../../fencepost-scenario/tests/it/listed_mistakes.rs"]
mod listed_mistakes;
#[path = "../../../fencepost-scenario/tests/it/manual.rs"]
mod manual;
mod pause_lists;
mod reading;
#[path = "../../../fencepost-scenario/tests/it/vocabulary.rs"]
mod vocabulary;

use fencepost_jobfile::{JobLock, parse_job};
use fencepost_scenario::Diagnostics;
use vocabulary::vocabulary;

/// A file with every section.
pub const WHOLE: &str = include_str!("every_section.toml");

const LOG: &str = "[0.100s][info][gc] GC(0) Pause Young (Normal) (G1 Evacuation Pause) 24M->4M(256M) 5.123ms\n\
                   [9.100s][info][gc] GC(1) Pause Young (Normal) (G1 Evacuation Pause) 24M->4M(256M) 7.5ms\n";

fn logs(name: &str) -> Result<Vec<u8>, String> {
    match name {
        "gc.log" => Ok(LOG.as_bytes().to_vec()),
        // The older file of a rotated GC log, cut off in the middle of a line.
        "gc.log.0" => Ok(
            b"[0.050s][info][gc] GC(0) Pause Remark 24M->4M(256M) 1.000ms\n[0.060s][info][gc] GC(0) Pause Re"
                .to_vec(),
        ),
        "pauses.csv" => {
            Ok(b"time,young,full\n2026-01-01 10:00:00,5,0\n2026-01-01 10:10:00,7,12346\n".to_vec())
        }
        "pauses.txt" => Ok(b"20ms\n1.5s\n".to_vec()),
        "calm.log" => Ok(b"[0.100s][info][gc] Using G1\n".to_vec()),
        _ => Err("No such file or directory (os error 2)".to_owned()),
    }
}

pub fn read(text: &str) -> Result<JobLock, Diagnostics> {
    Ok(parse_job("lock.toml", text, &vocabulary(), &logs)?.locks.remove(0))
}

/// Reads the first lock of a file that must be valid.
fn first_lock(text: &str) -> JobLock {
    read(text).unwrap_or_else(|mistakes| panic!("{mistakes}"))
}

/// Returns the messages for a file that must be invalid.
pub fn error_text(text: &str) -> String {
    match read(text) {
        Ok(_) => panic!("this was accepted:\n{text}"),
        Err(mistakes) => mistakes.render(false),
    }
}

#[test]
fn every_mistake_has_its_message() {
    listed_mistakes::check("mistakes.txt", error_text);
    listed_mistakes::check("wrong_figures.txt", error_text);
}

#[test]
fn the_manual_names_every_key() {
    manual::assert_names_every_key("ci.md", fencepost_jobfile::keys::TABLES);
}
