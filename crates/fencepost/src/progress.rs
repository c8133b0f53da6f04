//! Shows progress on standard error, which keeps it out of the results on standard output.

use crate::stopwatch::Stopwatch;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use std::io::Write;
use std::sync::Mutex;
use std::time::Duration;

/// The time between two lines of progress in a log.
const LOG_INTERVAL: Duration = Duration::from_secs(5);

/// A progress bar. It is hidden if standard error is not a terminal.
pub(crate) struct Progress {
    bar: ProgressBar,
    watch: Stopwatch,
    /// The time at which the next line is due; `None` unless lines take the place of the bar.
    next_line: Option<Mutex<Duration>>,
}

impl Progress {
    pub fn start(is_shown: bool) -> Progress {
        Progress::counting("runs", is_shown)
    }

    /// Starts a bar that counts something else than runs.
    pub fn counting(noun: &'static str, is_shown: bool) -> Progress {
        let template = "{msg}{bar:30} {human_pos} of {human_len} {prefix} · {per_sec:0} · {eta} left";
        Progress::styled(template, noun, is_shown)
    }

    /// Starts a bar that shows a message in place of counts.
    pub fn with_message() -> Progress {
        Progress::styled("{bar:20} {eta} left · {wide_msg}", "", true)
    }

    pub fn set_message(&self, text: &str) {
        self.bar.set_message(fencepost_report::inert::for_terminal(text));
    }

    pub fn is_visible(&self) -> bool {
        !self.bar.is_hidden()
    }

    /// Replaces the lines above a bar that counts. They have to be escaped, and vanish with the bar.
    pub fn show_above(&self, lines: &str) {
        self.bar.set_message(format!("{lines}\n"));
        self.bar.force_draw();
    }

    fn styled(template: &str, noun: &'static str, is_shown: bool) -> Progress {
        let target = if is_shown { ProgressDrawTarget::stderr() } else { ProgressDrawTarget::hidden() };
        let bar = ProgressBar::with_draw_target(None, target).with_prefix(noun);
        bar.set_style(ProgressStyle::with_template(template).expect("the template is valid"));
        Progress { bar, watch: Stopwatch::start(), next_line: None }
    }

    /// Like [`counting`](Progress::counting), but a log or a pipe gets a line now and then.
    pub fn with_lines(noun: &'static str, is_shown: bool) -> Progress {
        let progress = Progress::counting(noun, is_shown);
        let next_line = (is_shown && !progress.is_visible()).then(|| Mutex::new(LOG_INTERVAL));
        Progress { next_line, ..progress }
    }

    pub fn set_position(&self, done: u64, of: u64) {
        self.bar.set_length(of);
        self.bar.set_position(done);
        let Some(next_line) = &self.next_line else { return };
        let mut due = next_line.lock().expect("printing does not panic");
        if self.watch.elapsed() >= *due && done < of {
            *due = self.watch.elapsed() + LOG_INTERVAL;
            let _ = writeln!(std::io::stderr(), "{done} of {of} {} done", self.bar.prefix());
        }
    }

    /// Like [`set_position`](Progress::set_position), for a bar that counts one thing after another.
    pub fn count(&self, noun: &'static str, done: u64, of: u64) {
        if self.bar.prefix() != noun {
            self.bar.reset();
            self.bar.set_prefix(noun);
        }
        self.set_position(done, of);
    }

    /// Hides the bar while `print` runs.
    pub fn suspend(&self, print: impl FnOnce()) {
        self.bar.suspend(print);
    }

    /// Removes the bar, and returns the time since the start.
    pub fn finish(&self) -> Duration {
        self.bar.finish_and_clear();
        self.watch.elapsed()
    }
}

/// A status line that is updated in place. It is hidden if standard error is not a terminal.
pub(crate) struct ProgressLine {
    bar: ProgressBar,
}

impl ProgressLine {
    pub fn new() -> ProgressLine {
        ProgressLine { bar: ProgressBar::new_spinner() }
    }

    /// A line that moves by itself, and begins with the seconds since its start and with this status.
    #[cfg(feature = "full")]
    pub fn with_status(status: impl Fn() -> &'static str + Clone + Send + Sync + 'static) -> ProgressLine {
        let style = ProgressStyle::with_template("{spinner} {elapsed} {status} {wide_msg}")
            .expect("the template is valid");
        let style = style
            .with_key("status", move |_: &indicatif::ProgressState, to: &mut dyn std::fmt::Write| {
                _ = to.write_str(status())
            });
        let bar = ProgressBar::new_spinner().with_style(style);
        if !bar.is_hidden() {
            bar.enable_steady_tick(Duration::from_millis(200));
        }
        ProgressLine { bar }
    }

    /// Hides the line while `print` runs.
    #[cfg(feature = "full")]
    pub fn suspend(&self, print: impl FnOnce()) {
        self.bar.suspend(print);
    }

    pub fn show(&self, text: &str) {
        self.bar.set_message(fencepost_report::inert::for_terminal(text));
        self.bar.tick();
    }

    pub fn end(&self) {
        self.bar.finish_and_clear();
    }
}
