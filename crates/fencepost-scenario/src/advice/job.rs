//! Reads a job file: an advice file that may have several locks, the numbers of `compare`, and floors for its margins.

use super::sample::Logs;
use super::{Advice, Environment, LeastTolerance, TimeSample, environment, floor, key_lines, replicas};
use crate::section::{Section, in_file_order, table_of};
use crate::{Diagnostics, Job, Mistake, Vocabulary, keys, toml_text, unused, variants, words};
use fencepost_model::{Quantity, Span};
use std::collections::BTreeMap;
use toml::de::DeTable;

#[derive(Clone)]
pub struct JobFile {
    /// At least one. They do not have the numbers of the `job` yet.
    pub locks: Vec<JobLock>,
    pub job: Job,
    /// The 1-based line of each key, by its dotted path.
    pub lines: BTreeMap<String, usize>,
}

#[derive(Clone)]
pub struct JobLock {
    /// The file as if it had only this lock.
    pub advice: Advice,
    /// The keys that lead to the lock's table. Empty for the top of the file.
    pub table: Vec<String>,
    pub margins: Vec<MarginFloor>,
    pub longest_outage: Option<Span>,
}

/// The key `floor.HARM.FAULTS`.
#[derive(Clone, Copy, Debug)]
pub struct MarginFloor {
    pub harm: &'static str,
    pub faults: &'static str,
    /// `None` if no size may do the harm.
    pub least: Option<Span>,
}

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
    let have_key_of = |tables: &[&DeTable<'_>], one: &keys::TableSpec, other: &keys::TableSpec| {
        let mut names = tables.iter().flat_map(|table| table.keys()).map(|key| key.get_ref());
        names.any(|name| one.key(name).is_some() && other.key(name).is_none())
    };
    let has_key_of_job = have_key_of(&[top], &keys::ADVICE, &keys::TOP)
        || have_key_of(&floors, &keys::FLOOR, &keys::FIGURE_FLOOR);
    let has_key_of_scenario = have_key_of(&[top], &keys::TOP, &keys::ADVICE)
        || have_key_of(&variants, &keys::VARIANT, &keys::JOB_VARIANT)
        || have_key_of(&floors, &keys::FIGURE_FLOOR, &keys::FLOOR)
        || top.get("workload").is_some_and(|it| it.get_ref().is_table());
    let lacks_title = (top.contains_key("lock") || !variants.is_empty()) && !top.contains_key("title");
    has_key_of_job || !has_key_of_scenario && (lacks_title || !floors.is_empty())
}

/// Like [`parse_advice`](super::parse_advice), with the keys of a job.
pub fn parse_job(
    path: &str,
    text: &str,
    vocabulary: &Vocabulary,
    logs: &Logs<'_>,
) -> Result<JobFile, Diagnostics> {
    let document = toml_text::document(path, text, &toml_text::ADVICE)?;
    let mut diagnostics = Diagnostics::none(path, text);
    let errors = &mut diagnostics;
    let top = Section::open(&keys::ADVICE, document.get_ref(), 0..0, errors);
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
    let mut variant = variant?;
    variant.name = name.map_or(variant.name, str::to_owned);
    let mut lines = shared.lines.clone();
    lines.extend(key_lines(&errors.text, "", section.table));
    let mut advice = Advice {
        title: shared.title.clone(),
        job: shared.job,
        variant,
        obeys_deadline: shared.job.obeys_deadline,
        headroom: shared.headroom,
        environment: shared.environment.clone(),
        floor,
        implied: None,
        text: errors.text.clone(),
        lines,
    };
    advice.implied = replicas::imply(&mut advice, vocabulary);
    let line_of = |setting: &str| advice.line_of(&format!("settings.{setting}"));
    advice.variant.unused = unused::of_lock(&advice.variant, vocabulary, &advice.text, &line_of);
    let table = name.map_or(Vec::new(), |name| vec!["variant".to_owned(), name.to_owned()]);
    Some(JobLock { advice, table, margins, longest_outage })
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
