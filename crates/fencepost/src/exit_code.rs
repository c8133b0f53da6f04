//! Decides the exit codes of `verify` and `check`.

use fencepost_report::verify::LockAnswer;
use fencepost_sweep::Exit;

pub(crate) fn of_lock(answer: &LockAnswer) -> Exit {
    if answer.stopped {
        Exit::Stopped
    } else if !answer.repeats {
        Exit::NotRepeated
    } else if answer.has_failed() {
        Exit::Unexpected
    } else if !answer.unclear().is_empty() {
        Exit::Unclear
    } else {
        Exit::AsExpected
    }
}

#[cfg(feature = "full")]
pub(crate) fn of_history(report: &fencepost_history::Report) -> Exit {
    use fencepost_history::HistoryVerdict;

    if report.events == 0 {
        return Exit::NothingSelected;
    }
    let exits = report.rows.iter().map(|row| match row.opinion {
        HistoryVerdict::Violated(_) => Exit::Unexpected,
        HistoryVerdict::Unclear(_) => Exit::Unclear,
        HistoryVerdict::Holds | HistoryVerdict::NotOffered => Exit::AsExpected,
    });
    exits.fold(Exit::AsExpected, Exit::worst)
}
