//! Turns the text of a job file into a [`JobFile`].

mod content;
mod environment;
mod floor;
mod replicas;
mod sample;

pub use content::{JobFile, JobLock, MarginFloor};
pub use environment::{ClockFigures, Environment, FailoverFigures};
pub use floor::{LeastTolerance, RequiredTolerance};
pub use sample::{LogSource, TimeSample};

use crate::{JOB_FORMAT, keys};
use fencepost_model::{Quantity, Span};
use fencepost_scenario::keys::{self as scenario_keys, TableSpec};
use fencepost_scenario::section::{Section, in_file_order, table_of};
use fencepost_scenario::toml_text::{self, FileKind};
use fencepost_scenario::{
    DesignExpectations, Diagnostics, Job, Mistake, Vocabulary, unused, variants, words,
};
use sample::Logs;
use std::collections::BTreeMap;
use toml::de::DeTable;

const JOB_FILE: FileKind = FileKind {
    noun: "a job file",
    begin: "one lock is enough, such as `lock = \"redis\"`; `fencepost new job` writes one to start from",
    page: "a job file is a TOML file: see docs/ci.md",
    format: JOB_FORMAT,
};

/// The keys that all locks of a file share.
struct Shared {
    title: Option<String>,
    job: Job,
    headroom: Option<Span>,
    environment: Environment,
    lines: BTreeMap<String, usize>,
}

/// Whether a text is meant as a job file, and not as a scenario.
pub fn is_job_file(text: &str) -> bool {
    let (document, _) = DeTable::parse_recoverable(text);
    let top = document.get_ref();
    let variants = top.get("variant").and_then(|it| it.get_ref().as_table());
    let variants =
        Vec::from_iter(variants.into_iter().flatten().filter_map(|(_, it)| it.get_ref().as_table()));
    let floors = variants.iter().chain([&top]).filter_map(|it| it.get("floor")?.get_ref().as_table());
    let floors = Vec::from_iter(floors);
    let have_key_of = |tables: &[&DeTable<'_>], one: &TableSpec, other: &TableSpec| {
        let mut names = tables.iter().flat_map(|table| table.keys()).map(|key| key.get_ref());
        names.any(|name| one.key(name).is_some() && other.key(name).is_none())
    };
    let has_key_of_job = have_key_of(&[top], &keys::TOP, &scenario_keys::TOP)
        || have_key_of(&floors, &keys::FLOOR, &scenario_keys::FIGURE_FLOOR);
    let has_key_of_scenario = have_key_of(&[top], &scenario_keys::TOP, &keys::TOP)
        || have_key_of(&variants, &scenario_keys::VARIANT, &keys::JOB_VARIANT)
        || have_key_of(&floors, &scenario_keys::FIGURE_FLOOR, &keys::FLOOR)
        || top.get("workload").is_some_and(|it| it.get_ref().is_table());
    let lacks_title = (top.contains_key("lock") || !variants.is_empty()) && !top.contains_key("title");
    has_key_of_job || !has_key_of_scenario && (lacks_title || !floors.is_empty())
}

/// `path` is the file's name in messages. `logs` returns the content of a log that the file names, or the reason why it
/// cannot be read.
///
/// Fails with all errors in the text, or only syntax errors if it is not valid TOML.
pub fn parse_job(
    path: &str,
    text: &str,
    vocabulary: &Vocabulary,
    logs: &Logs<'_>,
) -> Result<JobFile, Diagnostics> {
    let document = toml_text::document(path, text, &JOB_FILE)?;
    let mut diagnostics = Diagnostics::none(path, text);
    let errors = &mut diagnostics;
    let top = Section::open(&keys::TOP, document.get_ref(), 0..0, errors);
    let numbers = top.section("job", errors).map(|it| numbers(&it, errors)).unwrap_or_default();
    let section = top.section("environment", errors);
    let mut environment = section.map(|it| environment::environment(&it, logs, errors)).unwrap_or_default();
    // Of two figures for one thing, the harsher one counts.
    if let Some(work) = numbers.work.filter(|work| environment.holds.as_ref().is_none_or(|it| it.max < *work))
    {
        environment.holds = Some(TimeSample::up_to(work));
    }
    let round_trip = numbers.latency.map(|latency| TimeSample::up_to(latency + latency));
    environment.round_trip = round_trip.into_iter().chain(environment.round_trip).max_by_key(|it| it.max);
    let job = Job {
        work: environment.holds.as_ref().map(|it| it.max),
        latency: environment.round_trip.as_ref().map(|it| Span(it.max.0 / 2)),
        workload: workload(&top, vocabulary, errors),
        mistake: mistake(&top, errors),
        obeys_deadline: top.flag("obeys-deadline", errors).unwrap_or(false),
        ..numbers
    };
    let shared = Shared {
        title: top.word("title", errors).map(|word| word.text.to_owned()),
        job,
        headroom: top.span("headroom", errors),
        environment,
        lines: key_lines(text, "", document.get_ref()),
    };
    let locks = locks(&top, &shared, vocabulary, errors);
    if !diagnostics.is_empty() {
        return Err(diagnostics.sorted());
    }
    assert!(!locks.is_empty(), "a file without a lock has an error");
    Ok(JobFile { locks, job, lines: shared.lines })
}

fn workload(top: &Section<'_>, vocabulary: &Vocabulary, errors: &mut Diagnostics) -> Option<&'static str> {
    let names = vocabulary.job_workloads();
    let word = top.word("workload", errors)?;
    word.find(&names, |name| name, "unknown-workload", "the workloads are", errors).copied()
}

fn mistake(top: &Section<'_>, errors: &mut Diagnostics) -> Option<Mistake> {
    let word = top.word("mistake", errors)?;
    word.find(Mistake::ALL, |(_, name, _)| name, "unknown-mistake", "the mistakes are", errors).map(|it| it.0)
}

fn numbers(section: &Section<'_>, errors: &mut Diagnostics) -> Job {
    Job {
        lease: section.span("lease", errors),
        work: section.span("work", errors),
        renew: section.span("renew", errors),
        servers: section.count("servers", errors),
        latency: section.span("latency", errors),
        write_timeout: section.span("write-timeout", errors),
        ..Job::default()
    }
}

fn locks(
    top: &Section<'_>,
    shared: &Shared,
    vocabulary: &Vocabulary,
    errors: &mut Diagnostics,
) -> Vec<JobLock> {
    let variants = top.get("variant").and_then(|value| table_of("variant", value, errors));
    let Some(variants) = variants.filter(|all| !all.is_empty()) else {
        return Vec::from_iter(lock(top, None, shared, vocabulary, errors));
    };
    for key in keys::JOB_VARIANT.names().into_iter().filter(|key| top.get(key).is_some()) {
        let message = format!("`{key}` belongs to no variant");
        errors.add("no-variant", top.key_span(key), message, "never used", "move it into a `[variant.NAME]`");
    }
    let mut all = Vec::new();
    for (name, value) in in_file_order(variants) {
        if !words::is_name(name.text) {
            let message = format!("{} is not a valid variant name", words::quote(name.text));
            errors.add("bad-name", name.span.clone(), message, "not a name", words::NAME_HELP);
        }
        let section = Section::of(&keys::JOB_VARIANT, value, errors);
        all.extend(section.and_then(|it| lock(&it, Some(name.text), shared, vocabulary, errors)));
    }
    all
}

fn lock(
    section: &Section<'_>,
    name: Option<&str>,
    shared: &Shared,
    vocabulary: &Vocabulary,
    errors: &mut Diagnostics,
) -> Option<JobLock> {
    let variant = variants::of_job_file(section, vocabulary, errors);
    let floors = section.section("floor", errors);
    let floor = floors.as_ref().map(|it| floor::floor(it, errors)).unwrap_or_default();
    let margins = floors.as_ref().map(|it| margins(it, errors)).unwrap_or_default();
    let longest_outage = floors.and_then(|it| it.span("outage", errors));
    let scenarios = scenarios(section, vocabulary, errors);
    let mut variant = variant?;
    variant.name = name.map_or(variant.name, str::to_owned);
    let mut lines = shared.lines.clone();
    lines.extend(key_lines(&errors.text, "", section.table));
    let mut lock = JobLock {
        table: name.map_or(Vec::new(), |name| vec!["variant".to_owned(), name.to_owned()]),
        title: shared.title.clone(),
        job: shared.job,
        variant,
        headroom: shared.headroom,
        environment: shared.environment.clone(),
        floor,
        margins,
        longest_outage,
        implied: None,
        scenarios,
        lines,
    };
    lock.implied = replicas::imply(&mut lock, vocabulary);
    let line_of = |setting: &str| lock.line_of(&format!("settings.{setting}"));
    lock.variant.unused = unused::of_lock(&lock.variant, vocabulary, &errors.text, &line_of);
    Some(lock)
}

fn scenarios(
    lock: &Section<'_>,
    vocabulary: &Vocabulary,
    errors: &mut Diagnostics,
) -> BTreeMap<String, DesignExpectations> {
    let tables = lock.get("scenario").and_then(|value| table_of("scenario", value, errors));
    let mut all = BTreeMap::new();
    for (id, value) in tables.map(in_file_order).unwrap_or_default() {
        let section = Section::of(&keys::IN_SCENARIO, value, errors);
        all.extend(section.map(|it| (id.text.to_owned(), DesignExpectations::read(&it, vocabulary, errors))));
    }
    all
}

fn margins(floors: &Section<'_>, errors: &mut Diagnostics) -> Vec<MarginFloor> {
    let mut all = Vec::new();
    for harm in ["data", "two-holders"] {
        let Some(section) = floors.section(harm, errors) else { continue };
        for faults in keys::MARGINS.names() {
            let least =
                match section.get(faults).and_then(|value| floor::least(&section, faults, value, errors)) {
                    None => continue,
                    Some(LeastTolerance::UpTo(Quantity::Span(least))) => Some(least),
                    Some(_) => None,
                };
            all.push(MarginFloor { harm, faults, least });
        }
    }
    all
}

/// The line of every key in a table and its subtables, by dotted path. Each path begins with `prefix`. The keys of
/// variants are left out, because each lock has its own.
fn key_lines(text: &str, prefix: &str, table: &DeTable<'_>) -> BTreeMap<String, usize> {
    let mut lines = BTreeMap::new();
    for (key, value) in table.iter() {
        let path = format!("{prefix}{}", key.get_ref());
        if let Some(inner) = value.get_ref().as_table().filter(|_| path != "variant") {
            lines.extend(key_lines(text, &format!("{path}."), inner));
        }
        lines.insert(path, words::line_at(text, key.span().start));
    }
    lines
}
