//! Collects the lines that code under test writes with `tracing` or `log`, or prints.

use std::io::Write;
use std::sync::{Arc, Mutex};
use tracing::dispatcher::{self, DefaultGuard, Dispatch};
use tracing::level_filters::LevelFilter;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::SubscriberExt;

/// The most that a run keeps. Later lines are dropped, and the last line says so.
const MAX_BYTES: usize = 16 << 20;

pub(super) struct LogLines {
    subscriber: Dispatch,
    output: Output,
}

#[derive(Clone, Default)]
pub(super) struct Output(Arc<Mutex<Written>>);

#[derive(Default)]
struct Written {
    unread: Vec<u8>,
    total: usize,
}

impl LogLines {
    /// Keeps what `RUST_LOG` selects, or else `info` and above.
    pub fn new() -> LogLines {
        // This fails if the program has a logger of its own, which then gets the lines of `log`.
        let _ = tracing_log::LogTracer::init();
        let chosen = std::env::var("RUST_LOG").ok().and_then(|text| text.parse().ok());
        let filter = chosen.unwrap_or_else(|| Targets::new().with_default(LevelFilter::INFO));
        let output = Output::default();
        let writer = output.clone();
        let format = tracing_subscriber::fmt::layer().without_time().with_ansi(false);
        let subscriber = tracing_subscriber::registry()
            .with(filter.with_target("madsim", LevelFilter::OFF))
            .with(format.with_writer(move || writer.clone()));
        LogLines { subscriber: subscriber.into(), output }
    }

    /// Collects the lines of this thread until the guard is dropped.
    pub fn listen(&self) -> DefaultGuard {
        super::printed::keep_in(self.output.clone());
        dispatcher::set_default(&self.subscriber)
    }

    /// The lines since the last call.
    pub fn take(&self) -> Vec<String> {
        let text = std::mem::take(&mut self.output.0.lock().expect("writing does not panic").unread);
        String::from_utf8_lossy(&text).lines().map(|line| line.trim().to_owned()).collect()
    }
}

impl Write for Output {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        let Written { unread, total } = &mut *self.0.lock().expect("writing does not panic");
        if *total <= MAX_BYTES {
            *total += bytes.len();
            let last: &[u8] = b"(the log ends here, after 16 MiB; select less with RUST_LOG)\n";
            unread.extend(if *total <= MAX_BYTES { bytes } else { last });
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}
