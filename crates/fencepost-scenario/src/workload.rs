//! Reads `[workload]`: what owners do, and which locks they use.

use crate::section::{Section, Word};
use crate::words::TRANSPORTS;
use crate::world::set;
use crate::{Diagnostics, Variant, Vocabulary, keys, variants, words};
use fencepost_model::{Span, WorkloadPlan};

const MAX_LOCKS: usize = 1_000;

pub(crate) fn workload(
    section: Option<Section<'_>>,
    vocabulary: &Vocabulary,
    errors: &mut Diagnostics,
) -> WorkloadPlan {
    let name = vocabulary.workloads.first().map_or(String::new(), |first| first.name.to_owned());
    let workload = WorkloadPlan { name, ..WorkloadPlan::default() };
    let Some(section) = section else { return workload };
    let datagrams = datagrams(&section, errors);
    with_overrides(WorkloadPlan { datagrams, ..workload }, &section, vocabulary, errors)
}

/// Reads `workload` of each variant that has one. Its keys replace those of `[workload]`.
pub(crate) fn of_variants(
    top: &Section<'_>,
    variants: &mut [Variant],
    of_file: &WorkloadPlan,
    vocabulary: &Vocabulary,
    errors: &mut Diagnostics,
) {
    for variant in variants {
        let value = variants::value(top, &variant.name, "workload");
        let Some(section) = value.and_then(|value| Section::of(&keys::WORKLOAD, value, errors)) else {
            continue;
        };
        if section.get("transport").is_some() {
            let (message, help) = ("all variants have the same `transport`", "move it to `[workload]`");
            errors.add("exclusive-keys", section.key_span("transport"), message, "faults depend on it", help);
        }
        variant.own_workload = Some(with_overrides(of_file.clone(), &section, vocabulary, errors));
    }
}

/// Reports variants that use a transaction over datagrams. A transaction needs a connection.
pub(crate) fn check_transport(
    top: &Section<'_>,
    variants: &[Variant],
    datagrams: bool,
    errors: &mut Diagnostics,
) {
    for variant in variants.iter().filter(|variant| datagrams && variant.commit.is_transaction()) {
        let message = format!("the transactions of `{}` need a stream to the resource", variant.name);
        let label = "a transaction lives on a connection, and datagrams have none";
        let help = "take `transport = \"datagram\"` away, or write `commit = \"at-once\"`";
        let span = variants::value(top, &variant.name, "commit").map_or(0..0, |value| value.span());
        errors.add("needs-stream", span, message, label, help);
    }
}

fn with_overrides(
    mut workload: WorkloadPlan,
    section: &Section<'_>,
    vocabulary: &Vocabulary,
    errors: &mut Diagnostics,
) -> WorkloadPlan {
    set(&mut workload.name, workload_name("use", section, vocabulary, errors).map(str::to_owned));
    if let (Some(locks), takes) = locks(section, errors) {
        (workload.locks, workload.takes) = (locks, takes);
    }
    set(&mut workload.ordered, section.flag("ordered", errors));
    set(&mut workload.readers, section.rate("readers", errors));
    set(&mut workload.hold, section.distribution("hold", errors));
    set(&mut workload.think, section.distribution("think", errors));
    workload.per_owner = section.count("per-owner", errors).map(|count| count as u32).or(workload.per_owner);
    set(&mut workload.patience, section.span("patience", errors));
    let is_too_short = workload.patience > Span::ZERO && workload.patience < Span::from_millis(1);
    if let Some(value) = section.get("patience").filter(|_| is_too_short) {
        errors.add_out_of_range(value.span(), "patience", "too short", "0s for a try-lock, or at least 1ms");
    }
    set(&mut workload.resource_timeout, section.span("resource-timeout", errors));
    set(&mut workload.obeys_deadline, section.flag("obeys-deadline", errors));
    workload.extend_every = section.span("extend-every", errors).or(workload.extend_every);
    set(&mut workload.ask_status, section.rate("ask-status", errors));
    workload.last_arrives = section.span("last-arrives", errors).or(workload.last_arrives);
    workload.first_work_ends = section.span("first-work-ends", errors).or(workload.first_work_ends);
    set(&mut workload.has_early_timer, section.flag("early-timer", errors));
    set(&mut workload.skips_idle, section.flag("skip-idle", errors));
    workload
}

fn workload_name(
    key: &str,
    section: &Section<'_>,
    vocabulary: &Vocabulary,
    errors: &mut Diagnostics,
) -> Option<&'static str> {
    let word = section.word(key, errors)?;
    let spec =
        word.find(&vocabulary.workloads, |spec| spec.name, "unknown-workload", "the workloads are", errors)?;
    Some(spec.name)
}

fn datagrams(section: &Section<'_>, errors: &mut Diagnostics) -> bool {
    let Some(word) = section.word("transport", errors) else { return false };
    word.find(TRANSPORTS, |(name, _)| name, "unknown-transport", "the transports are", errors);
    word.text == "datagram"
}

/// Reads the names of the locks, if the file gives any, and how many of them an owner holds at once.
fn locks(section: &Section<'_>, errors: &mut Diagnostics) -> (Option<Vec<String>>, usize) {
    let one = section.word("lock", errors);
    let locks = lock_names("locks", 1, section, errors);
    let together = lock_names("takes", 2, section, errors);
    let given: Vec<&str> =
        ["lock", "locks", "takes"].into_iter().filter(|key| section.get(key).is_some()).collect();
    if let [first, second, ..] = given[..] {
        let message = format!("`{first}` and `{second}` name the same thing");
        let label = format!("beside `{first}`");
        errors.add("exclusive-keys", section.key_span(second), message, label, "keep one of them");
    }
    let takes = together.as_ref().map_or(1, Vec::len);
    let named: Vec<Word<'_>> = one.into_iter().chain(locks.into_iter().chain(together).flatten()).collect();
    for word in named.iter().filter(|word| !words::is_name(word.text)) {
        let message = format!("{} is not a valid lock name", words::quote(word.text));
        errors.add("bad-name", word.span.clone(), message, "not a name", words::NAME_HELP);
    }
    let names = (!named.is_empty()).then(|| named.iter().map(|word| word.text.to_owned()).collect());
    (names, takes)
}

/// Reads a list of names and checks that it has at least `least` of them.
fn lock_names<'a>(
    key: &str,
    least: usize,
    section: &Section<'a>,
    errors: &mut Diagnostics,
) -> Option<Vec<Word<'a>>> {
    let names = section.words(key, errors)?;
    if !(least..=MAX_LOCKS).contains(&names.len()) {
        let bounds = format!("{least} to {MAX_LOCKS} names");
        errors.add_out_of_range(section.key_span(key), key, "too few or too many names", &bounds);
    }
    Some(names)
}
