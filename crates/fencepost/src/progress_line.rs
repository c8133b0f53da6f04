//! Shows a status line on standard error, which keeps it out of the results on standard output.

use indicatif::{ProgressBar, ProgressDrawTarget};

/// A status line that is updated in place. It is hidden if standard error is not a terminal.
pub(crate) struct ProgressLine {
    bar: ProgressBar,
}

impl ProgressLine {
    pub fn new() -> ProgressLine {
        let bar = ProgressBar::new_spinner();
        bar.set_draw_target(ProgressDrawTarget::stderr());
        ProgressLine { bar }
    }

    pub fn show(&self, text: &str) {
        self.bar.set_message(text.to_owned());
        self.bar.tick();
    }

    pub fn end(&self) {
        self.bar.finish_and_clear();
    }
}
