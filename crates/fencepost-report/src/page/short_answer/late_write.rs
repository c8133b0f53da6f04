//! Explains the column for delayed writes, and gives the margins of its second cause.

use crate::formatting::{distinct, list};
use crate::grid::margin::tolerated;
use fencepost_explore::grid::FaultFamily;
use fencepost_job::{JobAnswer, RowAnswer, Tolerated};

const BY_PARTITION: &str =
    "a partition also separates the holder from the data, and TCP delivers its write afterwards";

pub(super) fn key(job: Option<&JobAnswer>) -> String {
    let rows = job.into_iter().flat_map(|job| &job.rows);
    let margins = Vec::from_iter(rows.filter_map(|row| Some((&row.name, margin(row)?))));
    let with_names = |text: &String| {
        let names = margins.iter().filter(|(_, own)| own == text).map(|(name, _)| name);
        format!("{text} for {}", list(names))
    };
    let all = Vec::from_iter(distinct(margins.iter().map(|(_, text)| text)).into_iter().map(with_names));
    match all.is_empty() {
        true => format!("Delayed write: {BY_PARTITION}."),
        false => format!(
            "Delayed write: either {BY_PARTITION}, or a pause uses up the write's time-out before it is sent ({}).",
            all.join("; ")
        ),
    }
}

/// `None` if no pause before a write has damaged the data.
fn margin(row: &RowAnswer) -> Option<String> {
    let column = row.limits.of_data().find(|it| it.faults == FaultFamily::PausedWrite)?;
    match &column.tolerated {
        Tolerated::All => None,
        // The table already says that the job does harm without any fault.
        Tolerated::Margin(margin) if margin.fault.is_none() => None,
        other => Some(tolerated(other)),
    }
}
