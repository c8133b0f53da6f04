//! The page about what job queues and schedulers do after a kill, in a pause and in a deployment.

use maud::{Html, html};

use super::Row;
use super::parts::{cards, cell, columns, count, package, packages, prose};
use crate::packages::result::{Finding, Run};

/// The causes of work that is not done.
const LOSSES: [&str; 4] = ["job-lost", "half-done", "no-leader", "stuck-lock"];
const UNCLEAR: &str = "unclear";

const QUEUE_COLUMNS: [&str; 5] = [
    "Queue",
    "Does a kill lose the job?",
    "It runs again after",
    "Which pause doubles it?",
    "What does a deployment do?",
];
const SCHEDULER_COLUMNS: [&str; 5] = [
    "Scheduler",
    "Does a kill lose a tick?",
    "The tick runs again after",
    "Which pause doubles it?",
    "What does a deployment do?",
];

/// What a fault does to the job.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Fate {
    Kept,
    Repeated,
    Lost,
    Unclear,
    /// The cell holds a time, and no verdict.
    NotJudged,
}

impl Fate {
    /// A text with a symbol and a style of its own, so that colour is not the only cue.
    fn label(self, text: &str) -> Html {
        let (class, mark) = match self {
            Fate::Kept => ("good", "✓"),
            Fate::Repeated => ("open", "△"),
            Fate::Lost => ("lost", "✗"),
            Fate::Unclear => ("unclear", "?"),
            Fate::NotJudged => return html! { (text) },
        };
        html! { span class=(class) { (mark) "\u{a0}" (text) } }
    }

    fn of(finding: &Finding) -> Fate {
        if is_loss(finding) { Fate::Lost } else { Fate::Repeated }
    }
}

/// A cell of the table.
#[derive(Debug, PartialEq)]
struct Answer {
    fate: Fate,
    short: String,
    /// The number of places at which the fault did this, or the number of faults that were tried.
    detail: String,
    /// The index of the finding with the story; `None` if there is only the search as a whole.
    finding: Option<usize>,
}

/// The findings of one search, by the value of `--faults` that they need.
struct Answers<'a>(&'a Run);

impl Answers<'_> {
    fn findings(&self, fault: &str) -> impl Iterator<Item = (usize, &Finding)> {
        self.0.report.findings.iter().enumerate().filter(move |(_, it)| it.faults == [fault])
    }

    fn from(short: &str, (index, finding): (usize, &Finding)) -> Answer {
        Answer {
            fate: Fate::of(finding),
            short: short.to_owned(),
            detail: places(finding),
            finding: Some(index),
        }
    }

    /// The answer if there is no finding. It needs a clear search in which this fault was tried.
    fn otherwise(&self, short: &str, fault: &str) -> Answer {
        let tried = self.0.report.tried_counts.get(if fault == "kill" { "worker-kill" } else { fault });
        let detail =
            tried.map_or(format!("no {fault} was tried"), |tried| format!("{} tried", count(*tried, fault)));
        let (fate, short) =
            if tried.is_some() && self.0.is_clear() { (Fate::Kept, short) } else { (Fate::Unclear, UNCLEAR) };
        Answer { fate, short: short.to_owned(), detail, finding: None }
    }

    fn kill(&self) -> Answer {
        if let Some(lost) = self.findings("kill").find(|(_, it)| is_loss(it)) {
            return Self::from(&format!("yes: {}", effect(lost.1)), lost);
        }
        let mut answer = self.otherwise("no", "kill");
        if let Some((index, repeat)) = self.findings("kill").find(|(_, it)| it.is_harm) {
            answer.detail = format!("but {} {}", effect(repeat), places(repeat));
            answer.finding = Some(index);
        }
        answer
    }

    fn recovery(&self) -> Answer {
        let figures = self.0.report.workers.clone().unwrap_or_default();
        let Some(time) = figures.recovery else {
            let answer = self.otherwise("it did not run again", "kill");
            return Answer {
                fate: if answer.fate == Fate::Kept { Fate::NotJudged } else { answer.fate },
                ..answer
            };
        };
        let finding = self.findings("kill").find(|(_, it)| !is_loss(it)).map(|it| it.0);
        let detail = if figures.times_vary { "this time varies a lot" } else { "" };
        Answer { fate: Fate::NotJudged, short: time.text, detail: detail.to_owned(), finding }
    }

    /// The length of each pause that doubles the work, in the order of the findings.
    fn pause(&self) -> Answer {
        let doubling = || self.findings("pause").filter(|(_, it)| it.is_harm && !is_loss(it));
        let length = |(_, finding): (usize, &Finding)| {
            finding.workers.clone().and_then(|it| it.pause).map(|it| it.text).unwrap_or_default()
        };
        match (doubling().next(), self.findings("pause").find(|(_, it)| is_loss(it))) {
            (Some(first), _) => Answer {
                detail: doubling().map(|(_, it)| places(it)).collect::<Vec<_>>().join(", or "),
                ..Self::from(&doubling().map(length).collect::<Vec<_>>().join(", or elsewhere "), first)
            },
            (None, Some(lost)) => Self::from(&format!("after {}, {}", length(lost), effect(lost.1)), lost),
            (None, None) => self.otherwise("none", "pause"),
        }
    }

    fn deployment(&self) -> Answer {
        let effects: Vec<&str> = self.findings("term").map(|(_, it)| effect(it)).collect();
        match self.findings("term").min_by_key(|(_, it)| !is_loss(it)) {
            Some(worst) => Self::from(&effects.join(", or "), worst),
            None if self.0.report.workers.as_ref().is_some_and(|it| it.deployment_is_kill) => {
                let kill = self.kill();
                Answer {
                    fate: if kill.fate == Fate::Kept && kill.finding.is_some() {
                        Fate::Repeated
                    } else {
                        kill.fate
                    },
                    short: "the same as a kill".into(),
                    detail: "SIGTERM ends the program at once".into(),
                    finding: None,
                }
            }
            None => self.otherwise("the work is done once", "deployment"),
        }
    }
}

fn is_loss(finding: &Finding) -> bool {
    finding.is("skipped-tick") || LOSSES.iter().any(|name| finding.is(name))
}

/// The headline of a finding without the quoted line, such as `the job runs twice`.
fn effect(finding: &Finding) -> &str {
    finding.workers.as_ref().map_or(&finding.what, |it| &it.effect)
}

/// The fault that a finding needs, without the statement at which it strikes, such as `a pause of 249 s`.
fn fault(finding: &Finding) -> String {
    finding.workers.as_ref().map_or_else(|| finding.after.concat(), |it| it.fault.clone())
}

/// The share of places at which the fault does the damage, such as `at 2 of 4 places`. Empty if it is not known.
fn places(finding: &Finding) -> String {
    let share = finding.workers.as_ref().and_then(|it| it.places);
    share.map(|(own, all)| format!("at {own} of {all} places")).unwrap_or_default()
}

fn is_scheduler(row: &Row) -> bool {
    row.case.package.kind == "scheduler"
}

/// The title and the body of the page.
pub fn index(rows: &[Row]) -> (&'static str, Html) {
    let queues: Vec<Answers> =
        rows.iter().filter(|it| !is_scheduler(it)).map(|it| Answers(it.run("current"))).collect();
    let share = |is_counted: fn(&&Answers) -> bool| {
        format!("{} of {}", queues.iter().filter(is_counted).count(), queues.len())
    };
    let body = html! {
        p {
            "We ran " (packages(rows)) ", unmodified and against real servers. Each row names its settings. "
            "Each result links to its record in JSON, with its story and the command that repeats it."
        }
        (cards(&[
            (share(|it| it.kill().fate == Fate::Lost), "queue configurations lost a job to a kill at some place".to_owned()),
            (share(|it| it.pause().fate == Fate::Repeated), "ran a job twice after a long pause".to_owned()),
            (share(|it| !it.0.is_clear()), "searches were unclear or incomplete".to_owned()),
        ]))
        p.key {
            (Fate::Lost.label("work is lost")) (Fate::Repeated.label("work is done twice"))
            (Fate::Kept.label("it did not happen")) (Fate::Unclear.label(UNCLEAR))
        }
        p.note {
            "A lost or repeated job is usually a contract, and no defect. A queue that promises at least once runs a job again, and one that promises "
            "at most once may lose it. A place is a moment at which the fault was tried, such as just before a command."
        }
        @for (title, names, wanted) in [("Job queues", QUEUE_COLUMNS, false), ("Schedulers", SCHEDULER_COLUMNS, true)] {
            @if rows.iter().any(|row| is_scheduler(row) == wanted) {
                section {
                    h2 { (title) }
                    table.stack.even {
                        (columns(&names))
                        tbody { @for row in rows.iter().filter(|row| is_scheduler(row) == wanted) { (table_row(row, &names)) } }
                    }
                }
            }
        }
        section {
            h2 { "How this was measured" }
            p {
                "Our job prints a line each time it runs, so that every repeat shows. A job is lost if it does not "
                "run again in the time that the cell names. A deployment is SIGTERM, SIGKILL after 30 s, and a new worker. Each time is that of "
                "one run in virtual time; with sweeps on a timer, yours will differ. The notes were written by a model, from the linked pages."
            }
        }
    };
    ("What job queues and schedulers do when something goes wrong", body)
}

fn table_row(row: &Row, names: &[&str]) -> Html {
    let (keys, run) = (&row.case.keys, row.run("current"));
    let answers = Answers(run);
    let answers = [answers.kill(), answers.recovery(), answers.pause(), answers.deployment()];
    let is_elsewhere = |(index, it): &(usize, &Finding)| {
        let has_column =
            it.faults == ["kill"] || it.faults == ["term"] || it.faults == ["pause"] && !is_loss(it);
        it.is_harm && !has_column && answers.iter().all(|answer| answer.finding != Some(*index))
    };
    html! {
        tr {
            th scope="row" { (package(row, &keys.version)) small { (prose(&keys.settings)) } }
            @for (name, answer) in names[1..].iter().zip(&answers) {
                (cell(row, name.trim_end_matches('?'), &html! { b { (answer.fate.label(&answer.short)) } small { (answer.detail) } }))
            }
        }
        tr.more { td colspan="5" { small {
            @for (_, other) in run.report.findings.iter().enumerate().filter(is_elsewhere) {
                "Also: " (Fate::of(other).label(effect(other))) ", after " (fault(other)) ". "
            }
            @for unclear in &run.report.unclear { span.open { "Unclear: " } (prose(unclear)) ". " }
            (prose(&keys.note))
        } } }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::packages::result::{Time, WorkerFigures, WorkerFinding};

    fn finding(name: &str, fault: &str, effect: &str) -> Finding {
        let pause = (fault == "pause").then(|| Time { text: "15 minutes".into() });
        let workers =
            WorkerFinding { effect: effect.into(), pause, places: Some((1, 6)), ..WorkerFinding::default() };
        let (names, faults) = (vec![name.into()], vec![fault.into()]);
        Finding { names, faults, workers: Some(workers), is_harm: true, ..Finding::default() }
    }

    /// A run without findings, which has tried each of these faults twice.
    fn tried(faults: &[&str]) -> Run {
        let mut run = Run::default();
        run.report.tried_counts = faults.iter().map(|it| (it.to_string(), 2)).collect();
        run
    }

    fn answers(run: &Run) -> [String; 4] {
        let all = Answers(run);
        [all.kill(), all.recovery(), all.pause(), all.deployment()].map(|answer| answer.short)
    }

    #[test]
    fn each_cell_comes_from_the_findings_of_its_fault() {
        let mut run = tried(&["deployment", "worker-kill", "pause"]);
        let recovery = Some(Time { text: "15.5 s".into() });
        run.report.workers = Some(WorkerFigures { recovery, ..WorkerFigures::default() });
        run.report.findings = vec![
            finding("job-lost:after-kill", "kill", "the job was not done within 24 hours"),
            finding("lease-ran-out:after-pause", "pause", "the job runs twice"),
        ];
        let expected =
            ["yes: the job was not done within 24 hours", "15.5 s", "15 minutes", "the work is done once"];
        assert_eq!(answers(&run), expected);
    }

    #[test]
    fn a_cell_tells_a_lost_job_from_a_kept_one() {
        let mut run = tried(&["worker-kill", "pause"]);
        run.report.workers = Some(WorkerFigures { deployment_is_kill: true, ..WorkerFigures::default() });
        run.report.findings = vec![finding("job-lost:after-pause", "pause", "it was not done")];
        let fates =
            |run: &Run| [Answers::kill, Answers::pause, Answers::deployment].map(|of| of(&Answers(run)).fate);
        assert_eq!(fates(&run), [Fate::Kept, Fate::Lost, Fate::Kept]);
        assert_eq!(Answers(&run).pause().detail, "at 1 of 6 places");
        run.report.findings = vec![finding("not-idempotent:after-kill", "kill", "twice")];
        assert_eq!(fates(&run), [Fate::Kept, Fate::Kept, Fate::Repeated]);
        run.report.findings = vec![finding("job-lost:after-kill", "kill", "lost")];
        assert_eq!(fates(&run), [Fate::Lost, Fate::Kept, Fate::Lost]);
    }

    #[test]
    fn a_fault_that_was_not_searched_to_the_end_is_unclear() {
        let mut run = tried(&["worker-kill"]);
        assert_eq!(answers(&run), ["no", "it did not run again", UNCLEAR, UNCLEAR]);
        run.report.unclear = vec!["no damage in 2 of 9 runs".into()];
        assert_eq!(answers(&run), [UNCLEAR; 4]);
    }
}
