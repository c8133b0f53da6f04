//! The metrics of a sweep, and the page about 1 to 10,000 contenders.

use crate::command::monitoring::save;
use crate::output_file::OutputFile;
use crate::progress::Progress;
use fencepost_check::Rules;
use fencepost_explore::{
    Catalogue, Exit, Refused, Row, RunEvent, Selection, StopFlag, SweepOptions, crowds, sweep,
};
use fencepost_report::monitoring::MonitoredLock;
use fencepost_report::page::contention_page;
use std::path::Path;

/// `rows` are the results of the selection, in its order.
pub(super) fn monitored(selection: &Selection, rows: &[Row]) -> Vec<MonitoredLock> {
    let variants =
        selection.scenarios.iter().flat_map(|chosen| chosen.variants().map(move |it| (chosen, it)));
    let locks = variants.zip(rows).map(|((chosen, variant), row)| {
        let plan = chosen.scenario.plan(&variant.name, 0);
        let (work, locks) = (&plan.workload, plan.workload.takes as u64);
        MonitoredLock {
            labels: vec![("scenario", row.called.clone()), ("variant", row.variant.clone())],
            metrics: row.tally.contention.clone(),
            is_store_visible: true,
            rules: Rules::of(&variant.descriptor, &plan),
            longest_work: work.hold.max().saturating_mul(locks)
                + work.patience.saturating_mul(locks.saturating_sub(1)),
        }
    });
    locks.collect()
}

/// Returns the runs for the page. Fails before anything is run if it cannot be written.
pub(super) fn prepare(
    catalogue: &Catalogue,
    selection: &Selection,
    path: &Path,
) -> Result<Selection, Refused> {
    let [chosen] = &selection.scenarios[..] else {
        return Err(Refused::Bad {
            message: format!(
                "`--contention` needs one scenario, but {} are selected",
                selection.scenarios.len()
            ),
            help: "name your own scenario, or the built-in one called `contention`".to_owned(),
        });
    };
    OutputFile::create(path)?;
    crowds(catalogue, chosen)
}

pub(super) fn write_page(
    catalogue: &Catalogue,
    crowds: &Selection,
    options: SweepOptions,
    stop: &StopFlag,
    path: &Path,
) -> Result<Exit, Refused> {
    let options = SweepOptions { seeds: None, partition: None, watch: None, measure: true, ..options };
    let (mut rows, progress) = (Vec::new(), Progress::start(true));
    let summary = sweep(catalogue, crowds, options, stop, &mut |event| match event {
        RunEvent::Progress { done, of } => progress.at(*done, *of),
        RunEvent::Row(row) => rows.push((**row).clone()),
        _ => {}
    });
    progress.finish();
    if let Some(crash) = rows.iter().find_map(|row| row.tally.first_crash.as_ref()) {
        crate::output::print_stderr(&format!("error: fencepost itself failed: {}\n", crash.message));
        return Ok(summary.exit);
    }
    if stop.is_raised() {
        return Ok(Exit::Stopped);
    }
    let scenario = &crowds.scenarios[0].scenario;
    let work = scenario.plan(&scenario.variants[0].name, 0).workload;
    save(path, &contention_page(&scenario.id, &work, &rows)).map(|()| Exit::AsExpected)
}
