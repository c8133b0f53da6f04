//! Tests that today's build accepts what each release wrote, and what users wrote for it. `README.md` in this
//! folder describes the corpus.

mod checks;
mod fields;
mod formats;
#[rustfmt::skip]
#[allow(dead_code, unused_imports, reason = "it only has to compile")]
#[path = "2cbe69e3/guides.rs"]
mod guides;
mod job_files;
mod old_files;
mod programs;
mod release;

use crate::support::TempProject;
use release::{PROMISED, Release};
use std::collections::BTreeSet;

/// Something that worked in a release and fails today.
struct Break {
    /// The command, file or field.
    what: String,
    message: String,
}

impl Break {
    fn new(what: impl Into<String>, message: impl Into<String>) -> Break {
        Break { what: what.into(), message: message.into() }
    }
}

/// Runs one part of the guard on these releases. Fails if it finds a break.
fn guard(releases: &[Release], mut find_breaks: impl FnMut(&Release) -> Vec<Break>) {
    let mut problems = Vec::new();
    for release in releases {
        for Break { what, message } in find_breaks(release) {
            problems.push(format!("{}: `{what}` no longer works: {message}", release.name));
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n\n"));
}

#[test]
#[ignore = "needs the gate"]
fn released_files_and_json_fields_still_work() {
    guard(&Release::all(), |release| checks::breaks(release, false));
}

#[test]
#[ignore = "needs the gate"]
fn released_job_files_keep_their_values_and_verdicts() {
    guard(&Release::all(), job_files::breaks);
}

#[test]
#[ignore = "needs tracing, git, redis-server"]
fn released_commands_that_start_programs_still_work() {
    guard(&Release::all(), |release| checks::breaks(release, true));
}

/// The parser rejects a wrong command, flag or value before it reaches `--help`. So nothing has to run.
#[test]
#[ignore = "needs the gate"]
fn released_commands_and_flags_are_accepted() {
    guard(&[PROMISED], |release| {
        let lines = release.read("command-line.txt");
        assert!(lines.lines().count() > 100, "{} has too few commands and flags", release.name);
        refused_lines(lines.lines())
    });
}

/// The command lines that the parser refuses.
fn refused_lines<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<Break> {
    let project = TempProject::new();
    let refused = |line: &str| {
        let output = project.run(&format!("{line} --help"));
        (output.code != 0).then(|| Break::new(line, output.stderr))
    };
    lines.filter_map(refused).collect()
}

#[test]
fn removed_commands_flags_and_values_are_noticed() {
    let removed = ["walk", "run --gone", "run --format gone", "run --seeds", "list gone"];
    let lines = ["run --seeds 2", "detection"].into_iter().chain(removed);
    let found: Vec<String> = refused_lines(lines).into_iter().map(|it| it.what).collect();
    assert_eq!(found, removed);
}

/// The job files among the shipped scenarios, which name them as their `lock-list`.
const LOCK_LISTS: [&str; 1] = ["scenarios/team/designs.toml"];

/// Each scenario that a release shipped is loaded as a user's own file. The filter selects no variant, so a
/// file that loads gives exit code 4.
#[test]
#[ignore = "needs the gate"]
fn released_scenarios_load() {
    let mut seen = BTreeSet::new();
    guard(&Release::all(), |release| {
        let project = TempProject::new();
        release::unpack(&release.path("scenarios.tar.gz"), &project);
        let files = release::files_in(project.folder.path());
        assert!(files.len() > 100, "{} has only {} scenarios", release.name, files.len());
        let new = Vec::from_iter(files.into_iter().filter(|file| seen.insert(project.read(file))));
        let (jobs, scenarios): (Vec<_>, Vec<_>) =
            new.into_iter().partition(|file| LOCK_LISTS.contains(&file.as_str()));
        let refused_jobs = jobs.iter().filter_map(|file| job_files::refusal(&project, file));
        scenarios
            .chunks(20)
            .flat_map(|files| refused_scenarios(&project, files))
            .chain(refused_jobs)
            .collect()
    });
}

/// Loads the files together, and one by one only if that fails.
fn refused_scenarios(project: &TempProject, files: &[String]) -> Vec<Break> {
    let output = project.run(&format!("run {} --lock no-such-lock*", files.join(" ")));
    match files {
        _ if output.code == 4 => Vec::new(),
        [file] => vec![Break::new(file, output.stderr)],
        _ => files.chunks(1).flat_map(|file| refused_scenarios(project, file)).collect(),
    }
}

#[test]
fn a_scenario_that_does_not_load_is_noticed_among_others() {
    let (project, files) = (TempProject::new(), ["a/one.toml", "b/one.toml", "b/two.toml"].map(String::from));
    for (file, lock) in files.iter().zip(["redis", "gone", "raft"]) {
        project.write(file, format!("title = 'A scenario'\nlocks = ['{lock}']"));
    }
    assert_eq!(
        Vec::from_iter(refused_scenarios(&project, &files).into_iter().map(|it| it.what)),
        ["b/one.toml"]
    );
}

#[test]
#[ignore = "needs the gate"]
fn the_released_lock_projects_compile() {
    guard(&[PROMISED], programs::breaks_of_lock_projects);
}

#[test]
#[ignore = "needs --long"]
fn long_sweep_of_released_programs_with_cargo() {
    guard(&[PROMISED], programs::breaks_with_cargo);
}
