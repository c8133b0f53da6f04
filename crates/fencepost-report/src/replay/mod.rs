//! Describes one run: a diagram with a lane per participant, an account in prose, and the verdicts.

mod cause;
mod commands;
mod conditions;
mod event_words;
mod fault_events;
mod fault_text;
mod figure;
mod focus;
mod headline;
mod history_diagram;
mod html;
mod lane_state;
mod lanes;
mod late_requests;
mod lost_grants;
mod machine_clock;
mod mark;
mod narrative;
mod program_log;
mod proof;
pub(crate) mod recorded_run;
mod server_account;
mod stepper;
mod steps;
mod svg;
mod total_loss;
mod verdicts;

use crate::paint::{BAD, HEAD, next_commands, paint};
use crate::width::{TEXT, wrapped};
use fencepost_model::EndOfRun;
use fencepost_sweep::Replayed;
use fencepost_sweep::store::quoted;

pub(crate) use fault_text::{described, size as fault_size};
pub use figure::failure_pictures;
pub use history_diagram::HistoryDiagram;
pub use html::replay_html;
pub use program_log::program_log;
pub(crate) use steps::StepLimits;
pub use svg::{Picture, PictureOptions, PlacedText, messages, picture};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplayOptions {
    /// Maximum width of a line in columns.
    pub width: usize,
    /// Whether to show messages, faults and machines.
    pub messages: bool,
    /// Whether to show every event, rather than only those of the relevant lock holders.
    pub every_event: bool,
}

impl Default for ReplayOptions {
    fn default() -> ReplayOptions {
        ReplayOptions { width: TEXT, messages: false, every_event: false }
    }
}

/// The text of a replay, followed by commands to type next.
pub fn replay_text(replayed: &Replayed, options: &ReplayOptions) -> String {
    replay_story(replayed, options) + &next(replayed)
}

/// The text of a replay: basic facts, an account in prose, the worst violation, the diagram, and the other verdicts.
pub fn replay_story(replayed: &Replayed, options: &ReplayOptions) -> String {
    let result = &replayed.result;
    let mut text = header(replayed);
    text += &fault_text::summary(&replayed.plan, &result.fault_outcomes, options.messages);
    let mut violations = verdicts::violations(replayed).into_iter();
    text += "\n";
    let account = account(replayed, options);
    text.extend((!account.is_empty()).then(|| account + "\n"));
    text.extend(violations.next());
    text += &format!("{}\n", diagram(replayed, options));
    text.extend(violations);
    text + &verdicts::other_verdicts(replayed, options.messages)
}

/// The stepper of a run and its account in prose, for a page that may have many of them. A still picture for
/// browsers without JavaScript comes last.
pub(crate) fn story_in_a_page(replayed: &Replayed, limits: StepLimits) -> String {
    let run = recorded_run::RecordedRun::of(replayed);
    let more = "`fencepost replay` with `--html` shows more.";
    let story = maud::html! {
        (cause_in_a_page(&run))
        (stepper::stepper(&run, limits, more))
        ol.events { @for sentence in narrative_of(replayed) { li { (crate::page::format::sentence(&sentence)) } } }
        (commands_in_a_page(&run))
        noscript { (figure::first_screen_named(replayed, &format!("run-{:08x}", replayed.result.digest >> 32))) }
    };
    story.into_string()
}

fn cause_in_a_page(run: &recorded_run::RecordedRun<'_>) -> maud::Html {
    let cause = cause::sentences(run).join(" ");
    maud::html! { @if !cause.is_empty() { p.cause { (crate::page::format::sentence(&cause)) } } }
}

const COMMANDS: &str = "Commands and replies, in the order in which they arrived";

fn commands_in_a_page(run: &recorded_run::RecordedRun<'_>) -> maud::Html {
    let lines = commands::lines(run);
    maud::html! { @if !lines.is_empty() { p { (COMMANDS) ":" } pre { (lines.join("\n")) } } }
}

/// The account of a run in prose and its diagram, for the terminal.
pub(crate) fn account_and_diagram(replayed: &Replayed, options: &ReplayOptions) -> String {
    format!("{}\n{}", account(replayed, options), diagram(replayed, options))
}

fn account(replayed: &Replayed, options: &ReplayOptions) -> String {
    let width = options.width.min(TEXT);
    let cause = cause::sentences(&recorded_run::RecordedRun::of(replayed)).join(" ");
    let cause = (!cause.is_empty()).then(|| wrapped("", "", &cause, width) + "\n");
    cause.into_iter().chain(narrative_of(replayed).iter().map(|it| wrapped("", "  ", it, width))).collect()
}

/// The lanes of a run, and the commands of a real system.
fn diagram(replayed: &Replayed, options: &ReplayOptions) -> String {
    let mut text = lanes::lanes(&recorded_run::RecordedRun::of(replayed), options);
    for (index, line) in commands::lines(&recorded_run::RecordedRun::of(replayed)).iter().enumerate() {
        text.extend((index == 0).then(|| format!("\n{COMMANDS}:\n")));
        let (time, rest) = line.trim_start().split_once("  ").unwrap_or_default();
        text += &wrapped(&format!("{time:>8}  "), &" ".repeat(13), rest, options.width);
    }
    text
}

fn narrative_of(replayed: &Replayed) -> Vec<String> {
    narrative::sentences(&recorded_run::RecordedRun::of(replayed))
}

fn header(replayed: &Replayed) -> String {
    let (case, result) = (replayed.name(), &replayed.result);
    let repeated = if replayed.repeated() {
        "repeats exactly".to_owned()
    } else {
        paint(BAD, "DID NOT REPEAT: it depends on something outside its plan")
    };
    let cut = match result.end {
        EndOfRun::Complete => "",
        EndOfRun::OutOfBudget => " · stopped: its budget was used up",
    };
    let lock = &replayed.plan.variant.lock;
    let title =
        replayed.scenario.as_ref().map(|scenario| format!("{}\n", scenario.title)).unwrap_or_default();
    let facts = format!("{lock} · {} simulated · {repeated}{cut}", result.ended_at.in_seconds());
    format!("{} · {facts}\n{title}", paint(HEAD, case))
}

fn next(replayed: &Replayed) -> String {
    let case = quoted(&replayed.called);
    let mut commands = vec![format!("fencepost replay {case} --html story.html")];
    let broken = replayed.result.judgement.properties.iter().find(|report| report.verdict.is_violated());
    // Do not suggest shrinking a single-seed scenario, which has usually been shrunk already.
    let of_many = replayed.scenario.as_ref().is_some_and(|scenario| scenario.seeds > 1);
    commands.extend(broken.filter(|_| of_many).map(|_| format!("fencepost shrink {case}")));
    commands.extend(broken.map(|report| format!("fencepost explain {}", report.property)));
    next_commands(2, commands.into_iter().rev())
}
