//! `fencepost survey`: tests an example program for each of many lock libraries, records the results, and
//! writes a page that compares them.

use super::try_program::{self, TestSetup, TryArgs};
use crate::output::print_stderr;
use crate::output_file::{save, save_and_say};
use crate::output_kind::OutputKind;
use crate::stopwatch::Stopwatch;
use crate::supervisor::Supervision;
use clap::{Args, FromArgMatches};
use fencepost_report::json;
use fencepost_report::libraries::{
    LibraryDefect, LibraryResult, LibraryWorker, OmittedLibrary, SurveyAnswer, SurveyGrade, SurveyQuestion,
    index_page,
};
use fencepost_sweep::{Exit, Refused, StopFlag, threads};
use fencepost_try::parallel::in_parallel;
use fencepost_try::survey::{LibrarySurvey, PreparedSearch, SurveyFindings, servers_of};
use serde::Deserialize;
use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::{fs, io};

#[derive(Clone, Debug, Args)]
pub(crate) struct SurveyArgs {
    /// Folder with a project for each library, each with a `library.toml`
    programs: PathBuf,
    /// Folder for the page and the recorded results
    #[arg(long, value_name = "FOLDER")]
    out: PathBuf,
    /// Run only the workers with these ids, and keep the results of the others. Without ids, only write the page
    #[arg(long, value_name = "ID", value_delimiter = ',', num_args = 0..)]
    only: Option<Vec<String>>,
    /// Write nothing, and fail if the answers to these questions differ from the recorded ones
    #[arg(long, value_name = "QUESTION", value_delimiter = ',', value_parser = question)]
    check: Vec<SurveyQuestion>,
}

fn question(name: &str) -> Result<SurveyQuestion, String> {
    let all = SurveyQuestion::ALL.map(|(question, ..)| question);
    all.into_iter()
        .find(|it| it.name() == name)
        .ok_or_else(|| format!("the questions are {}", all.map(SurveyQuestion::name).join(", ")))
}

/// The example programs to test and the libraries left out, as listed in a `library.toml` or `not-run.toml`.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Listing {
    worker: Vec<LibraryWorker>,
    library: Vec<OmittedLibrary>,
}

struct WorkerProject {
    folder: PathBuf,
    worker: LibraryWorker,
}

pub(crate) fn survey(args: &SurveyArgs, supervision: &Supervision) -> Result<Exit, Refused> {
    let began = supervision.began().at();
    args.run(&began[.."YYYY-MM-DD".len()], &supervision.stop_on_ctrl_c())
}

fn unusable(path: &Path, error: impl Display) -> Refused {
    Refused::bad(
        format!("`{}` cannot be used: {error}", path.display()),
        "`real/examples/programs/README.md` describes the files of the survey",
    )
}

/// Reads a list of libraries. A missing file gives an empty list.
fn listing(path: &Path) -> Result<Listing, Refused> {
    if !path.exists() {
        return Ok(Listing::default());
    }
    toml::from_str(&fs::read_to_string(path).map_err(|error| unusable(path, error))?)
        .map_err(|error| unusable(path, error))
}

impl SurveyArgs {
    fn run(&self, date: &str, stop: &StopFlag) -> Result<Exit, Refused> {
        let projects = self.projects()?;
        let chosen: Vec<&WorkerProject> = projects
            .iter()
            .filter(|it| self.only.as_ref().is_none_or(|only| only.contains(&it.worker.id)))
            .collect();
        if self.check.is_empty() {
            fs::create_dir_all(self.out.join("results")).map_err(|error| unusable(&self.out, error))?;
        }
        let work = |project: &&WorkerProject| {
            let (id, watch) = (&project.worker.id, Stopwatch::start());
            let result = self.measure(project, date, stop);
            if stop.is_raised() {
                return Ok(Exit::Stopped);
            }
            print_stderr(&format!("{id}: {} s\n", watch.elapsed().as_secs()));
            let failed = |error| {
                Refused::bad(format!("{id}: {error}"), "`cargo xtask programs --all` installs the workers")
            };
            let kept = result.map_err(failed).and_then(|result| self.keep_or_compare(&result));
            Ok(kept.unwrap_or_else(|refused| super::report_refusal(&refused)))
        };
        let (jobs, mut exit) = (threads(None), Exit::AsExpected);
        in_parallel(&chosen, jobs, stop, work, &mut |one| exit = exit.worst(one))
            .expect("errors of single workers are turned into exit codes");
        if self.check.is_empty() {
            self.write_page(&projects)?;
        }
        Ok(exit)
    }

    /// Returns the example programs from all `library.toml` files with their folders, sorted by language and
    /// id.
    fn projects(&self) -> Result<Vec<WorkerProject>, Refused> {
        let mut projects = Vec::new();
        for entry in fs::read_dir(&self.programs).map_err(|error| unusable(&self.programs, error))?.flatten()
        {
            let workers = listing(&entry.path().join("library.toml"))?.worker;
            projects.extend(workers.into_iter().map(|worker| WorkerProject { folder: entry.path(), worker }));
        }
        projects.sort_by_key(|it| (it.worker.language.clone(), it.worker.id.clone()));
        let ids: Vec<&str> = projects.iter().map(|it| it.worker.id.as_str()).collect();
        match self.only.iter().flatten().find(|id| !ids.contains(&id.as_str())) {
            _ if ids.is_empty() => Err(unusable(&self.programs, "none of its folders has a `library.toml`")),
            Some(id) => Err(Refused::not_among(["worker", "workers"], id, ids)),
            None => Ok(projects),
        }
    }

    fn measure(
        &self,
        WorkerProject { folder, worker }: &WorkerProject,
        date: &str,
        stop: &StopFlag,
    ) -> io::Result<LibraryResult> {
        let server = servers_of(worker.store).0.version()?;
        let program = fs::read_to_string(folder.join(&worker.source))?;
        let survey = LibrarySurvey {
            worker,
            prepare: &|words| prepare(words, folder, stop),
            repeats: self.check.is_empty(),
        };
        let mut usual = SurveyQuestion::ALL.map(|(question, ..)| question).to_vec();
        usual.retain(|it| *it != SurveyQuestion::NoFault);
        let questions = [&self.check, &worker.questions].into_iter().find(|it| !it.is_empty());
        let SurveyFindings { answers, defects } = survey.ask(questions.unwrap_or(&usual))?;
        let (folder, date) = (folder.display().to_string(), date.to_owned());
        Ok(LibraryResult { worker: worker.clone(), folder, program, server, date, answers, defects })
    }

    fn result_file(&self, worker: &LibraryWorker) -> PathBuf {
        self.out.join(format!("results/{}.json", worker.id))
    }

    fn recorded(&self, worker: &LibraryWorker) -> Result<LibraryResult, Refused> {
        let path = self.result_file(worker);
        json::read_numbered(&fs::read_to_string(&path).map_err(|error| unusable(&path, error))?)
            .map(regraded)
            .map_err(|error| unusable(&path, error))
    }

    fn keep_or_compare(&self, result: &LibraryResult) -> Result<Exit, Refused> {
        if self.check.is_empty() {
            let text = serde_json::to_string(&json::Numbered::new(result))
                .expect("plain data can be written as JSON");
            let path = self.result_file(&result.worker);
            return save(OutputKind::SurveyResult, &path, &text).map(|()| Exit::AsExpected);
        }
        let (recorded, mut exit) = (self.recorded(&result.worker)?, Exit::AsExpected);
        for (question, now) in &result.answers {
            let before = recorded.answers.get(question);
            if !before.is_some_and(|before| agree(before, now)) {
                let before = before.map_or("", |before| &before.text);
                let (id, question) = (&result.worker.id, question.name());
                print_stderr(&format!("{id}, {question}: `{}` instead of `{before}`\n", now.text));
                exit = Exit::Unexpected;
            }
        }
        Ok(exit)
    }

    fn write_page(&self, projects: &[WorkerProject]) -> Result<(), Refused> {
        let (mut results, mut omitted) = (Vec::new(), listing(&self.programs.join("not-run.toml"))?.library);
        for WorkerProject { worker, folder } in projects {
            let recorded = self.result_file(worker).exists().then(|| self.recorded(worker)).transpose()?;
            let source = folder.join(&worker.source);
            let program = fs::read_to_string(&source).map_err(|error| unusable(&source, error))?;
            let Some(mut result) = recorded.filter(|it| it.program == program && it.worker.runs_like(worker))
            else {
                let reason = "no result has been recorded for its present program.".to_owned();
                omitted.push(OmittedLibrary { name: worker.id.clone(), reason });
                continue;
            };
            result.worker.clone_from(worker);
            results.push(result);
        }
        let path = self.out.join("index.html");
        save_and_say("Wrote  ", OutputKind::Page, &path, &index_page(&results, &omitted))
    }
}

/// Grades a recorded result by today's rules. Earlier releases answered `never`, and reported a defect, if
/// a dead holder kept a lock without expiry.
fn regraded(mut result: LibraryResult) -> LibraryResult {
    if let Some(it) = result.answers.get_mut(&SurveyQuestion::DeadHolder).filter(|it| it.text == "never") {
        (it.grade, it.text) = (SurveyGrade::Fine, "never: no expiry".to_owned());
        result.defects.remove(&LibraryDefect::NeverFree);
    }
    result
}

/// Prepares the fault search that `fencepost try` would run in `folder` with the arguments `words`.
fn prepare(words: Vec<String>, folder: &Path, stop: &StopFlag) -> io::Result<PreparedSearch> {
    let command = TryArgs::augment_args(clap::Command::new("try").no_binary_name(true));
    let args = command.try_get_matches_from(words).and_then(|matches| TryArgs::from_arg_matches(&matches));
    let mut test = TestSetup::of(&args.map_err(io::Error::other)?, stop)
        .map_err(|it| io::Error::other(format!("{it:?}")))?;
    test.setup.copies.iter_mut().for_each(|copy| copy.folder = Some(folder.to_owned()));
    let search = try_program::prepare(&test).map_err(|it| io::Error::other(format!("{it:?}")))?;
    Ok(PreparedSearch {
        options: test.options(),
        command: test.command_line(),
        subject: search.subject,
        hints: search.hints,
    })
}

/// Whether two survey results for a library match. Times in their texts may differ by half a second, because
/// waiting clients retry after random delays.
fn agree(one: &SurveyAnswer, other: &SurveyAnswer) -> bool {
    let words = [one, other].map(|answer| answer.text.split(' ').collect::<Vec<_>>());
    let is_same = |(one, other): (&&str, &&str)| match (one.parse::<f64>(), other.parse::<f64>()) {
        (Ok(one), Ok(other)) => (one - other).abs() <= 0.5,
        _ => one == other,
    };
    one.grade == other.grade
        && words[0].len() == words[1].len()
        && words[0].iter().zip(&words[1]).all(is_same)
}
