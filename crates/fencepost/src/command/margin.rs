//! `fencepost margin`: finds how large a fault a lock tolerates.

use super::shared_args::{Common, Format};
use super::{Outcome, save_run, select};
use crate::output::{print, print_data, print_stderr};
use crate::progress::ProgressLine;
use crate::stopwatch::Stopwatch;
use crate::supervisor::Supervision;
use crate::typed_command::quoted_path;
use clap::Args;
use fencepost_explore::ScenarioDraft;
use fencepost_explore::margin::{
    Axis, MarginOptions, MarginProgress, PropertyThreshold, ThresholdPattern, margin as measure, rates,
};
use fencepost_explore::search::SearchTarget;
use fencepost_job::{JobRow, JobScenario};
use fencepost_model::{Span, property_name};
use fencepost_report::margin as report;
use fencepost_scenario::{Job, Variant, parse};
use fencepost_sweep::selection::named_locks::variant_named;
use fencepost_sweep::{Catalogue, Exit, Refused, ReplayError, RunRequest, Selection, StopFlag};
use std::path::PathBuf;

/// Properties to measure if none is named.
const DEFAULT_PROPERTIES: [&str; 4] = [
    property_name::EXCLUSIVE_GRANT,
    property_name::EXCLUSIVE_BELIEF,
    property_name::EXCLUSIVE_EFFECT,
    property_name::NO_LOST_UPDATE,
];

#[derive(Debug, Args)]
pub(crate) struct MarginArgs {
    /// Lock, scenario or `scenario/variant`. The faults are added to its run without faults
    pub scenario: String,
    /// Measure only variants whose lock matches
    #[arg(long, value_name = "GLOB")]
    pub lock: Option<String>,
    /// Quantity to vary, such as `pause.hold`; `fencepost explain axis` lists them all
    #[arg(long, default_value = "pause.hold")]
    pub axis: String,
    /// Measure only this property [default: grants, beliefs, effects and lost updates]
    #[arg(long)]
    pub property: Option<String>,
    /// Smallest value
    #[arg(long, value_name = "VALUE")]
    pub from: Option<String>,
    /// Largest value
    #[arg(long, value_name = "VALUE")]
    pub to: Option<String>,
    /// Number of steps from the smallest to the largest value
    #[arg(long, value_name = "N")]
    pub steps: Option<u64>,
    /// Stop bisecting once the safe and the failing value are this close
    #[arg(long, value_name = "VALUE")]
    pub resolution: Option<String>,
    /// When varying a setting: the fault to test it with, such as `pause.hold=300ms`
    #[arg(long, value_name = "AXIS=VALUE")]
    pub against: Option<String>,
    /// Also run this many seeds of the scenario for each value, and count the failures
    #[arg(long, value_name = "N")]
    pub rates: Option<u64>,
    /// Folder for runs that show a failure
    #[arg(long, value_name = "FOLDER", default_value = ".fencepost")]
    pub folder: PathBuf,
    #[command(flatten)]
    pub common: Common,
}

pub(crate) fn margin(catalogue: &Catalogue, args: &MarginArgs, supervision: &Supervision) -> Outcome {
    let runtime = args.common.runtime()?;
    let request = RunRequest { what: vec![args.scenario.clone()], lock: args.lock.clone(), scenario: None };
    let (selection, mut exit) = match (select(catalogue, &request), variant_named(catalogue, &args.scenario))
    {
        (Err(Refused::Bad { .. } | Refused::Diagnostics(_)), Some(lock)) if args.lock.is_none() => {
            (ordinary_work(catalogue, lock)?, Exit::AsExpected)
        }
        (selected, _) => selected?,
    };
    let axis = axis(&args.axis)?;
    let properties = properties(catalogue, args)?;
    let stop = supervision.stop_on_ctrl_c();
    for (scenario, variant) in selection.variants().take_while(|_| !stop.is_raised()) {
        let target = SearchTarget::new(catalogue, scenario, &variant.name, runtime)?;
        let command = MarginCommand { catalogue, args, axis, properties: &properties, stop: &stop };
        if !command.measure(&target)? && exit == Exit::AsExpected {
            exit = Exit::Unclear;
        }
    }
    Ok(if stop.is_raised() { Exit::Stopped } else { exit })
}

/// The lock with the work that `compare` gives it by default.
fn ordinary_work(catalogue: &Catalogue, lock: Variant) -> Result<Selection, Refused> {
    let (vocabulary, name, lease) = (catalogue.vocabulary(), lock.name.clone(), lock.lease());
    let text = JobScenario::Work.text(&[JobRow::named(Job::default(), lock)], &vocabulary);
    let scenario = parse(JobScenario::Work.word(), &name, &text, &vocabulary)?;
    let lease = lease.map_or("no lease".to_owned(), |it| format!("a lease of {it}"));
    let work = scenario.plan(&name, 0).workload.hold.max();
    print_stderr(&format!(
        "note: with {lease} and work of {work}; `fencepost compare` takes your own numbers\n"
    ));
    Ok(Selection::of(scenario, &name).expect("the scenario has this variant"))
}

struct MarginCommand<'a> {
    catalogue: &'a Catalogue,
    args: &'a MarginArgs,
    axis: Axis,
    properties: &'a [&'static str],
    stop: &'a StopFlag,
}

impl MarginCommand<'_> {
    /// Returns whether every property has a clear result.
    fn measure(&self, target: &SearchTarget<'_>) -> Result<bool, ReplayError> {
        let (watch, options) = (Stopwatch::start(), self.options(target)?);
        let name = format!("{}/{}", target.scenario.id, target.variant.name);
        let status_line = ProgressLine::new();
        let on_progress =
            &mut |progress: &MarginProgress| status_line.show(&report::progress_line(self.axis, progress));
        let measured = measure(target, self.axis, self.properties, &options, self.stop, on_progress);
        status_line.end();
        let measured = measured.map_err(ReplayError::Internal)?;
        if self.args.common.format == Format::Json {
            print_data(&format!("{}\n", report::to_json(&name, &measured)));
        } else {
            print(&report::to_text(&name, &measured));
            let written: Vec<PathBuf> =
                measured.thresholds.iter().filter_map(|threshold| self.write(target, threshold)).collect();
            if let Some(path) = written.last() {
                print(&format!("Next  fencepost replay {}\n", quoted_path(path)));
            }
        }
        if let Some(seeds) = self.args.rates {
            let values: Vec<u64> = measured.grid.iter().map(|(value, _)| *value).collect();
            let rates = rates(target, self.axis, &values, seeds, self.stop).map_err(ReplayError::Internal)?;
            print(&report::rates(&name, self.axis, &rates, self.properties));
        }
        print_stderr(&format!("{watch}\n"));
        Ok(measured.thresholds.iter().all(|threshold| threshold.shape != ThresholdPattern::Unclear))
    }

    fn options(&self, target: &SearchTarget<'_>) -> Result<MarginOptions, Refused> {
        let mut options = MarginOptions::of(self.axis, target);
        let set = |text: &Option<String>, value: &mut u64| match text {
            Some(text) => value_of(self.axis, text).map(|read| *value = read),
            None => Ok(()),
        };
        set(&self.args.from, &mut options.from)?;
        set(&self.args.to, &mut options.to)?;
        set(&self.args.resolution, &mut options.resolution)?;
        options.steps = self.args.steps.unwrap_or(options.steps);
        if let Some(text) = &self.args.against {
            let help = "write an axis and a value, such as `pause.hold=300ms`";
            let malformed = || Refused::bad(format!("`{text}` is not a fault with its size"), help);
            let (word, value) = text.split_once('=').ok_or_else(malformed)?;
            let against = axis(word)?;
            options.against = Some((against, value_of(against, value)?));
        }
        if let Some(name) = self.axis.setting()
            && target.variant.descriptor.settings.iter().all(|spec| spec.name != name)
        {
            return Err(Refused::bad(
                format!("`{}` has no setting `{name}`", target.variant.descriptor.name),
                "take another axis; `fencepost explain LOCK` shows its settings",
            ));
        }
        Ok(options)
    }

    /// Saves the run with the mildest fault or setting that still violates the property, and returns its
    /// path.
    fn write(&self, target: &SearchTarget<'_>, threshold: &PropertyThreshold) -> Option<PathBuf> {
        let (plan, axis) = (&threshold.failing_run.as_ref()?.plan, self.axis.word().replace('.', "-"));
        let name =
            format!("margin/{}-{}-{axis}-{}", target.scenario.id, target.variant.name, threshold.property);
        let scenario = ScenarioDraft::written(self.catalogue, target.scenario, plan, &[threshold.property]);
        save_run(&self.args.folder, &name, scenario, plan)
    }
}

fn axis(word: &str) -> Result<Axis, Refused> {
    let names = Axis::ALL.iter().map(|(_, name, _)| *name);
    // The fault is called `partition` in scenarios.
    let axis = if word == "partition.hold" { Some(Axis::CutHold) } else { Axis::of(word) };
    axis.ok_or_else(|| Refused::not_among(["axis", "axes"], word, names))
}

fn value_of(axis: Axis, text: &str) -> Result<u64, Refused> {
    let bad = |help: String| Refused::bad(format!("`{text}` is not a value of {axis}"), help);
    if axis.is_time() {
        return text.parse::<Span>().map(|span| span.0).map_err(bad);
    }
    let digits = text.trim_end_matches("ppm").trim();
    digits.parse().map_err(|_| bad("write a whole number, such as `500`".to_owned()))
}

fn properties(catalogue: &Catalogue, args: &MarginArgs) -> Result<Vec<&'static str>, Refused> {
    let Some(name) = &args.property else { return Ok(DEFAULT_PROPERTIES.to_vec()) };
    let known = catalogue.properties();
    let unknown =
        || Refused::no_such("property", name, known.clone(), "`fencepost list properties` shows them");
    Ok(vec![*known.iter().find(|known| *known == name).ok_or_else(unknown)?])
}
