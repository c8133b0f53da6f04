//! `fencepost list`: lists scenarios, locks, presets, properties, workloads, stored runs or job files.

use super::{index, job_files};
use clap::{Args, ValueEnum};
use fencepost_model::property_name;
use fencepost_report::stored;
use fencepost_report::width::two_columns;
use fencepost_sweep::store::{REPORTS, list_stored_runs};
use fencepost_sweep::{Catalogue, Refused, ScenarioIndex};
use std::path::Path;

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    /// Kind of items
    #[arg(value_enum, default_value_t = Kind::Scenarios)]
    pub kind: Kind,
    /// For scenarios: a suite such as `zoo`, a word to search for, or `all` [default: the classics and your own]
    pub word: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Kind {
    Scenarios,
    Locks,
    Presets,
    Properties,
    Workloads,
    /// Stored runs
    Runs,
    /// The job files below this folder, one path in each line
    Jobs,
}

/// The word that every scenario matches.
const ALL: &str = "all";
const CLASSICS: &str = "classics";
/// The name and summary of each built-in scenario suite except `classics`. By default, `fencepost list` shows
/// this summary instead of the suite's scenarios.
const OTHERS: &[(&str, &str)] = &[
    ("four-locks", "Redis, Redlock, quorum and Raft locks under four faults, for `--grid`"),
    ("operations", "restores, failovers, changes of members and deployments, each beside its safe procedure"),
    ("variations", "the same failures with other locks, and near misses"),
    ("patterns", "semaphores, leaders, queues and more, each beside its cure"),
    ("zoo", "bugs of real lock libraries, each beside its cure"),
    ("comparison", "every lock under the same faults, for `--grid`"),
    ("claims", "faults as large as each lock tolerates: nothing may break"),
    ("hunt", "mixed faults, for `explore`, `margin` and `necessary`"),
    ("smoke", "short scenarios, to see that everything works"),
];

pub(crate) fn list(catalogue: &Catalogue, args: &ListArgs) -> Result<String, Refused> {
    match args.kind {
        Kind::Scenarios => scenarios(catalogue, args.word.as_deref()),
        Kind::Locks => Ok(table(catalogue.descriptors().map(|lock| (lock.name, lock.about)))),
        Kind::Presets => Ok(table(catalogue.presets().iter().map(|preset| (preset.name, preset.about)))),
        Kind::Properties => Ok(table(property_name::PROPERTIES.iter().copied())),
        Kind::Workloads => Ok(table(catalogue.workloads().map(|work| (work.name, work.about)))),
        Kind::Runs => runs(),
        Kind::Jobs => {
            let files = job_files::find();
            job_files::check_names(&files)?;
            Ok(files.iter().map(|path| format!("{path}\n")).collect())
        }
    }
}

/// Lists one suite, or the classics, the user's own scenarios and the names of all other suites.
fn scenarios(catalogue: &Catalogue, suite: Option<&str>) -> Result<String, Refused> {
    let index = index(catalogue)?;
    let mut folders = index.folders();
    if let Some(suite) = suite {
        if !folders.contains(&suite) {
            return search(catalogue, &index, suite);
        }
        folders = vec![suite];
    }
    let is_other = |folder: &str| suite.is_none() && OTHERS.iter().any(|(name, _)| *name == folder);
    let has_loose_files = suite.is_none() && index.sources().iter().any(|source| source.folder.is_empty());
    let loose = has_loose_files.then_some("");
    let mut shown: Vec<&str> = loose.into_iter().chain(folders).filter(|folder| !is_other(folder)).collect();
    shown.sort_by_key(|folder| *folder != CLASSICS);
    let (mut text, mut diagnostics) = (String::new(), Vec::new());
    for folder in shown {
        let mut rows = Vec::new();
        for source in index.sources().iter().filter(|source| source.folder == folder) {
            match source.parse(&catalogue.vocabulary()) {
                Ok(scenario) => rows.push((scenario.id, scenario.title)),
                Err(Refused::Diagnostics(found)) => diagnostics.extend(found),
                Err(other) => return Err(other),
            }
        }
        let name = if folder.is_empty() { "scenarios" } else { folder };
        text += &format!("{name}\n{}\n", table(rows));
    }
    if !diagnostics.is_empty() {
        return Err(Refused::Diagnostics(diagnostics));
    }
    if suite.is_none() {
        text += &format!("Other suites\n{}\n", table(OTHERS.iter().copied()));
        text += "Next  fencepost list scenarios zoo\n      fencepost run pause-past-lease\n";
    }
    Ok(text)
}

/// Lists the scenarios that have a word in their name or their file, whatever its letter case.
fn search(catalogue: &Catalogue, index: &ScenarioIndex, word: &str) -> Result<String, Refused> {
    let (wanted, vocabulary) = (word.to_lowercase(), catalogue.vocabulary());
    let mut rows = Vec::new();
    for source in index.sources() {
        let scenario = source.parse(&vocabulary)?;
        let text = format!("{}\n{}", scenario.id, scenario.text());
        if wanted == ALL || text.to_lowercase().contains(&wanted) {
            rows.push((scenario.id, scenario.title));
        }
    }
    if rows.is_empty() {
        let help = format!("no scenario mentions it either; the suites are {}", index.folders().join(", "));
        return Err(Refused::no_such("suite", word, index.folders(), &help));
    }
    Ok(table(rows))
}

fn runs() -> Result<String, Refused> {
    let mut rows = Vec::new();
    for run in list_stored_runs(Path::new(REPORTS))? {
        let text = match run.stored.and_then(|stored| stored.count_runs().map(|whole| (stored, whole))) {
            Ok((run, whole)) => stored::in_short(&run, &whole),
            Err(refused) => refused.to_string().lines().next().unwrap_or_default().to_owned(),
        };
        rows.push((run.name, text));
    }
    if rows.is_empty() {
        return Ok(format!("No runs are stored in `{REPORTS}`. `fencepost run --store` stores one.\n"));
    }
    Ok(table(rows))
}

/// Formats names with their descriptions, in two columns.
fn table<N: AsRef<str>>(rows: impl IntoIterator<Item = (N, N)>) -> String {
    two_columns("  ", &Vec::from_iter(rows))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fencepost_report::width::TEXT;

    /// The output of `fencepost list` starts with the classics and stays short. It would grow too long if a
    /// built-in suite had no one-line summary in `OTHERS`.
    #[test]
    fn the_short_list_has_the_classics_first_and_every_suite() {
        let catalogue = crate::catalogue();
        let text = scenarios(&catalogue, None).unwrap_or_else(|refused| panic!("{refused}"));
        assert!(text.starts_with("classics\n") && text.contains("  pause-past-lease "), "{text}");
        assert!(
            text.lines().count() <= 40 && text.lines().all(|line| line.chars().count() <= TEXT),
            "{text}"
        );
        for (suite, _) in OTHERS {
            assert!(scenarios(&catalogue, Some(suite)).is_ok(), "{suite}");
        }
        let wrong = scenarios(&catalogue, Some("zooo")).expect_err("there is no such suite");
        assert!(wrong.to_string().contains("did you mean `zoo`?"), "{wrong}");
    }

    #[test]
    fn a_word_finds_scenarios_in_every_suite() {
        let catalogue = crate::catalogue();
        let found = |word| scenarios(&catalogue, Some(word)).unwrap_or_else(|refused| panic!("{refused}"));
        let deadlocks = found("Deadlock");
        assert!(deadlocks.contains("  deadlock-unseen "), "{deadlocks}");
        assert!(!deadlocks.contains("  pause-past-lease "), "{deadlocks}");
        let all = found("all");
        assert!(all.contains("  deadlock-unseen ") && all.contains("  pause-past-lease "), "{all}");
    }

    #[test]
    fn a_long_name_keeps_the_table_within_the_width() {
        let long = "a-name-that-is-longer-than-twenty-letters";
        let text = table([("short", "one"), (long, "two words that follow each other again and again")]);
        assert!(
            text.contains(&format!("{long}  two")) && text.lines().all(|line| line.len() <= TEXT),
            "{text}"
        );
    }
}
