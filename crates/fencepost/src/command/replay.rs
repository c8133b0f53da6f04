//! `fencepost replay`: runs one case again and shows what happened.

use super::shared_args::{Common, Format};
use super::{Outcome, index, note_overridden_scenario};
use crate::output::{print, print_data, print_stderr, terminal_width};
use crate::output_file::{check_writable, is_stdout, save};
use crate::output_kind::OutputKind;
use crate::supervisor::{Supervision, fatal_plan};
use clap::{Args, ValueEnum};
use fencepost_check::{Rules, export};
use fencepost_explore::{plan_of, replay as replay_case, stored_digest};
use fencepost_model::Finding;
use fencepost_report::{
    PictureOptions, ReplayOptions, json, messages, picture, program_log, replay_html, replay_text,
};
use fencepost_sim::Runtime;
use fencepost_sweep::{Catalogue, Exit, Refused, ReplayError, Replayed};
use std::path::{Path, PathBuf};
use std::sync::Arc;

#[derive(Debug, Args)]
pub(crate) struct ReplayArgs {
    /// Case such as `pause-past-lease/plain@17`, stored case, scenario with one run, or JSON plan
    pub case: String,
    #[command(flatten)]
    pub common: Common,
    /// Also show messages and planned faults
    #[arg(long, short)]
    pub verbose: bool,
    /// Show every event, not only those of the tenures that matter
    #[arg(long)]
    pub all: bool,
    /// Print what the servers and clients have printed or logged, instead of the story
    #[arg(long, conflicts_with_all = ["plan", "format", "verbose", "all", "export", "svg", "messages", "html"])]
    pub log: bool,
    /// Print the plan as JSON instead of running it
    #[arg(long)]
    pub plan: bool,
    /// Print the run as a history for `fencepost check` or other tools
    #[arg(long, value_enum, conflicts_with_all = ["plan", "format", "verbose", "all", "svg", "messages", "html"])]
    pub export: Option<Export>,
    /// Draw the run as a diagram into an SVG file; `-` writes to standard output
    #[arg(long, value_name = "FILE", conflicts_with_all = ["plan", "format", "verbose"])]
    pub svg: Option<PathBuf>,
    /// Draw the messages between processes into an SVG file; `-` writes to standard output
    #[arg(long, value_name = "FILE", conflicts_with_all = ["plan", "format", "verbose"])]
    pub messages: Option<PathBuf>,
    /// Write an HTML page on which you can step through the run; `-` writes to standard output
    #[arg(long, value_name = "FILE", conflicts_with_all = ["plan", "format", "verbose"])]
    pub html: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Export {
    /// The format in which Jepsen stores histories
    Edn,
    /// JSON Lines in fencepost's own format
    Jsonl,
}

pub(crate) fn replay(catalogue: &Catalogue, args: &ReplayArgs, supervision: &Supervision) -> Outcome {
    supervision.quit_on_ctrl_c();
    supervision.watch(1).follow_this_thread(0);
    if args.plan { show_plan(catalogue, args) } else { show_run(catalogue, args) }
}

/// Reports that the replayed run hung or crashed its process. There are no events to show.
pub(crate) fn report_fatal_run(args: &ReplayArgs, finding: &Finding) -> Exit {
    let text = fatal_plan::describe(&args.case, "", finding);
    match args.common.format {
        Format::Pretty if picture_paths(args) == [None; 3] => print(&text),
        _ => print_stderr(&text),
    }
    Exit::Unexpected
}

fn show_plan(catalogue: &Catalogue, args: &ReplayArgs) -> Result<Exit, ReplayError> {
    let (plan, _) = plan_of(catalogue, &index(catalogue)?, &args.case)?;
    let text =
        serde_json::to_string_pretty(&plan).map_err(|error| ReplayError::Internal(error.to_string()))?;
    print_data(&format!("{text}\n"));
    Ok(Exit::AsExpected)
}

fn show_run(catalogue: &Catalogue, args: &ReplayArgs) -> Result<Exit, ReplayError> {
    let runtime = args.common.runtime()?;
    check_writable(OutputKind::Diagram, args.svg.as_deref())?;
    check_writable(OutputKind::Diagram, args.messages.as_deref())?;
    check_writable(OutputKind::Page, args.html.as_deref())?;
    let replayed = replay_here(catalogue, args, runtime)?;
    let options = ReplayOptions { width: terminal_width(), messages: args.verbose, every_event: args.all };
    match (args.export, args.common.format) {
        _ if picture_paths(args) != [None; 3] => draw(args, &replayed)?,
        _ if args.log => print(&program_log(&replayed)),
        (Some(export), _) => print_data(&exported(catalogue, &replayed, export)),
        (None, Format::Pretty) => print(&replay_text(&replayed, &options)),
        (None, Format::Json) => print_data(&json::replay(&replayed)),
    }
    Ok(replayed.exit())
}

fn replay_here(catalogue: &Catalogue, args: &ReplayArgs, runtime: Runtime) -> Result<Replayed, ReplayError> {
    let index = index(catalogue)?;
    let replayed = replay_case(catalogue, &index, &args.case, runtime)?;
    match stored_digest(&args.case) {
        // Warn if the replay differs from the stored run. A stored case does not depend on scenario files, so
        // it needs no note that a local file overrides a built-in scenario.
        Some(stored) if stored != replayed.result.digest => {
            let now = replayed.result.digest;
            print_stderr(&format!(
                "note: the stored run had digest {stored:016x}, and this build gives {now:016x}\n"
            ));
        }
        Some(_) => {}
        None => replayed.scenario.iter().for_each(|scenario| note_overridden_scenario(&index, scenario)),
    }
    Ok(replayed)
}

/// Converts the run to a history for other tools.
fn exported(catalogue: &Catalogue, replayed: &Replayed, export: Export) -> String {
    let lock = &replayed.plan.variant.lock;
    let system = catalogue.system(lock).expect("the replayed lock is in the catalogue");
    let rules = Arc::new(Rules::of_kind(system.kind(), &system.descriptor(), &replayed.plan));
    let downgrades = replayed.plan.workload.use_case() == Some(fencepost_model::UseCase::Downgrade);
    if rules.features.permits.is_some() || downgrades {
        print_stderr("warning: histories show no permits or downgrades, so this one may be misjudged\n");
    }
    let (roster, events) = (&replayed.result.roster, &replayed.result.history);
    match export {
        Export::Edn => export::edn(roster, &rules, events),
        Export::Jsonl => export::lines(roster, &rules, events),
    }
}

/// The output files of `--svg`, `--messages` and `--html`.
fn picture_paths(args: &ReplayArgs) -> [Option<&Path>; 3] {
    [&args.svg, &args.messages, &args.html].map(Option::as_deref)
}

fn draw(args: &ReplayArgs, replayed: &Replayed) -> Result<(), Refused> {
    let options = PictureOptions { every_event: args.all, ..PictureOptions::default() };
    if let Some(path) = &args.svg {
        save_picture(OutputKind::Diagram, path, &picture(replayed, &options).svg)?;
    }
    if let Some(path) = &args.messages {
        save_picture(OutputKind::Diagram, path, &messages(replayed, &options).svg)?;
    }
    if let Some(path) = &args.html {
        save_picture(OutputKind::Page, path, &replay_html(replayed, args.all))?;
    }
    Ok(())
}

fn save_picture(kind: OutputKind, path: &Path, text: &str) -> Result<(), Refused> {
    save(kind, path, text)?;
    if !is_stdout(path) {
        print(&format!("Wrote  {}\n", path.display()));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use fencepost_report::Picture;
    use fencepost_sweep::{RunRequest, ScenarioIndex, Selection};

    /// Replays the first six seeds of a scenario variant, and returns the first run that violates a property.
    fn first_violation(catalogue: &Catalogue, index: &ScenarioIndex, variant: &str) -> Option<Replayed> {
        let replays = (0..6).map(|seed| {
            let case = format!("{variant}@{seed}");
            replay_case(catalogue, index, &case, Runtime::best()).unwrap_or_else(|_| panic!("{case} runs"))
        });
        replays.into_iter().find(|replayed| {
            replayed.result.judgement.properties.iter().any(|report| report.verdict.is_violated())
        })
    }

    fn overlaps(picture: &Picture) -> Vec<(&str, &str)> {
        let labels = &picture.labels;
        let pairs = (0..labels.len()).flat_map(|one| (one + 1..labels.len()).map(move |other| (one, other)));
        let meet = pairs.filter(|(one, other)| labels[*one].overlaps(&labels[*other]));
        meet.map(|(one, other)| (labels[one].text.as_str(), labels[other].text.as_str())).collect()
    }

    #[test]
    #[ignore = "needs the gate"]
    fn no_two_texts_meet_in_the_pictures_of_the_classics() {
        let catalogue = fencepost_catalogue::catalogue();
        let index = ScenarioIndex::built_in(&catalogue);
        let selection = Selection::resolve(&catalogue, &index, &RunRequest::of(&["classics"])).unwrap();
        let mut drawn = 0;
        for (scenario, variant) in selection.variants() {
            let variant = format!("{}/{}", scenario.id, variant.name);
            let Some(replayed) = first_violation(&catalogue, &index, &variant) else { continue };
            let options = PictureOptions::default();
            for picture in [picture(&replayed, &options), messages(&replayed, &options)] {
                assert_eq!(overlaps(&picture), [], "{}", replayed.plan.case);
                let right = picture.labels.iter().map(|label| label.right).max();
                assert!(right <= Some(picture.width), "{}: a text leaves the picture", replayed.plan.case);
            }
            drawn += 1;
        }
        assert!(drawn > 5, "only {drawn} variants of the classics broke");
    }

    #[test]
    fn a_page_needs_nothing_else_and_takes_no_name_for_markup() {
        let text = "title = '<script>alert(1)</script>'\nlength = '5s'\nlocks = ['redis']";
        let catalogue = fencepost_catalogue::catalogue().with_scenario("mine/markup.toml", text);
        let index = ScenarioIndex::built_in(&catalogue);
        for case in ["markup/redis@0", "pause-past-lease/plain@0"] {
            let page = || {
                let replayed = replay_case(&catalogue, &index, case, Runtime::best());
                replay_html(&replayed.unwrap_or_else(|_| panic!("{case} runs")), false)
            };
            let first = page();
            assert!(!first.contains("<script>alert") && !first.contains("src="), "{case}");
            let elsewhere = first.replace("http://www.w3.org/2000/svg", "");
            assert!(!elsewhere.contains("http"), "{case} asks for something over the network");
            assert!(first.contains("class=\"stepper\"") && first.contains("<noscript><figure"), "{case}");
            assert!(first == page(), "{case} is another page the second time");
        }
    }
}
