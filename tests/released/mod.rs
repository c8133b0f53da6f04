//! Tests that today's build accepts what each release wrote, and what users wrote for it. `README.md` in this
//! folder describes the corpus.

#[macro_use]
mod api_macros;
mod checks;
mod fields;
mod formats;
mod lock_project;
mod old_files;
mod old_rust_names;
mod release;

// These fail to compile if something that a release exported is gone.
#[rustfmt::skip]
#[allow(deprecated, unused_imports, reason = "it only names things")]
#[path = "00210ff7/api.rs"]
mod api_00210ff7;
#[rustfmt::skip]
#[allow(deprecated, unused_imports, reason = "it only names things")]
#[path = "93d2a312/api.rs"]
mod api_93d2a312;
#[rustfmt::skip]
#[allow(deprecated, unused_imports, reason = "it only names things")]
#[path = "a7ac828d/api.rs"]
mod api_a7ac828d;
#[rustfmt::skip]
#[allow(deprecated, unused_imports, reason = "it only names things")]
#[path = "aaf5b78b/api.rs"]
mod api_aaf5b78b;
#[rustfmt::skip]
#[allow(deprecated, unused_imports, reason = "it only names things")]
#[path = "db900f8/api.rs"]
mod api_db900f8;
#[rustfmt::skip]
#[allow(deprecated, unused_imports, reason = "it only names things")]
#[path = "e31ba632/api.rs"]
mod api_e31ba632;
#[rustfmt::skip]
#[allow(deprecated, unused_imports, reason = "it only names things")]
#[path = "f9526dda/api.rs"]
mod api_f9526dda;

use crate::support::TempProject;
use release::Release;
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

/// Runs one part of the guard on every release. Fails if it finds a break.
fn guard(mut find_breaks: impl FnMut(&Release) -> Vec<Break>) {
    let mut problems = Vec::new();
    for release in Release::all() {
        for Break { what, message } in find_breaks(&release) {
            problems.push(format!("{}: `{what}` no longer works: {message}", release.name));
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n\n"));
}

#[test]
#[ignore = "needs the gate"]
fn released_files_and_json_fields_still_work() {
    guard(|release| checks::breaks(release, false));
}

#[test]
#[ignore = "needs tracing, git, redis-server"]
fn released_commands_that_start_programs_still_work() {
    guard(|release| checks::breaks(release, true));
}

/// The parser rejects a wrong command, flag or value before it reaches `--help`. So nothing has to run, and
/// a hidden alias passes.
#[test]
#[ignore = "needs the gate"]
fn released_commands_and_flags_are_accepted() {
    let mut seen = BTreeSet::new();
    guard(|release| {
        let lines = release.read("command-line.txt");
        assert!(lines.lines().count() > 100, "{} has too few commands and flags", release.name);
        refused_lines(lines.lines().filter(|line| seen.insert(line.to_string())), "{} --help")
    });
}

/// A term that today's index does not list is looked up, because it may be a hidden alias.
#[test]
#[ignore = "needs the gate"]
fn released_terms_are_explained() {
    let index = TempProject::new().run("explain").expect(0, &[]);
    let listed: Vec<&str> = index.lines().filter(|line| line.starts_with("  ")).collect();
    let listed: BTreeSet<&str> = listed.iter().flat_map(|line| line.split(',')).map(str::trim).collect();
    let mut seen = BTreeSet::new();
    guard(|release| {
        let terms = release.read("terms.txt");
        assert!(terms.lines().count() > 100, "{} has too few terms", release.name);
        refused_lines(
            terms.lines().filter(|term| !listed.contains(term) && seen.insert(term.to_string())),
            "explain {}",
        )
    });
}

/// Runs the command `template` once for each line, and returns the lines for which it fails.
fn refused_lines<'a>(lines: impl Iterator<Item = &'a str>, template: &str) -> Vec<Break> {
    let project = TempProject::new();
    let refused = |line: &str| {
        let output = project.run(&template.replace("{}", line));
        (output.code != 0).then(|| Break::new(line, output.stderr))
    };
    lines.filter_map(refused).collect()
}

#[test]
fn removed_commands_flags_and_values_are_noticed() {
    let removed = ["walk", "run --gone", "run --format gone", "run --seeds", "list gone"];
    let lines = ["run --seeds 2", "teeth"].into_iter().chain(removed);
    let found: Vec<String> = refused_lines(lines, "{} --help").into_iter().map(|it| it.what).collect();
    assert_eq!(found, removed);
}

/// Each scenario that a release shipped is loaded as a user's own file. The filter selects no variant, so a
/// file that loads gives exit code 4.
#[test]
#[ignore = "needs the gate"]
fn released_scenarios_load() {
    let mut seen = BTreeSet::new();
    guard(|release| {
        let project = TempProject::new();
        release::unpack(&release.path("scenarios.tar.gz"), &project);
        let files = release::files_in(project.folder.path());
        assert!(files.len() > 100, "{} has only {} scenarios", release.name, files.len());
        let new = Vec::from_iter(files.into_iter().filter(|file| seen.insert(project.read(file))));
        new.chunks(20).flat_map(|files| refused_scenarios(&project, files)).collect()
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
fn released_lock_projects_compile() {
    guard(lock_project::breaks);
}

#[test]
#[ignore = "needs --long"]
fn long_sweep_of_released_lock_projects_with_cargo() {
    guard(lock_project::breaks_with_cargo);
}
