//! Learns what it can about a store of the user from the messages that are sent to it.

use super::History;
use super::baseline::Baseline;
use crate::record::Step;
use fencepost_findings::facts::Doubt;
use fencepost_wire::Fact;
use fencepost_wire::store::{OBJECT, is_text};
use std::collections::BTreeMap;

/// A byte this close to one that varies belongs to the same number, such as the high byte of a time.
const SAME_NUMBER: usize = 2;
/// The first bytes of a long binary message hold its length and its number, which depends on the order of threads.
const HEADER: usize = 8;

/// The content of each message of an attempt, by its name and its position among those with this name.
type Messages<'a> = BTreeMap<(&'a str, usize), &'a str>;

pub fn is_message(step: &Step) -> bool {
    step.statement.objects == [OBJECT]
}

/// Whether a step is the first message on a connection in a binary protocol that keeps its connections open.
/// That is a handshake, and each client sends several.
pub fn is_handshake(run: &History<'_>, step: &Step) -> bool {
    let messages = || run.events.iter().filter_map(|event| event.step()).filter(|it| is_message(it));
    let is_first = |step: &Step| messages().find(|it| it.connection == step.connection) == Some(step);
    matches!(&step.facts[..], [Fact::Sent { content, status: None }] if !is_text(content))
        && is_first(step)
        && !messages().all(is_first)
}

pub fn is_used(run: &History<'_>) -> bool {
    run.events.iter().filter_map(|event| event.step()).any(is_message)
}

/// Whether an attempt has left out something that its copy sends in each usual run, as if it had found a lock taken.
pub fn falls_short(run: &History<'_>, attempt: usize, baseline: &Baseline<'_>) -> bool {
    let has = |run: &History<'_>, attempt: usize, step: &Step| {
        run.steps(attempt).any(|(_, it)| it.statement.name == step.statement.name && it.count == step.count)
    };
    let usual = || baseline.attempts_of(run.attempts[attempt].copy);
    let mut steps = usual().take(1).flat_map(|(run, attempt, _)| run.steps(attempt));
    steps
        .any(|(_, step)| !has(run, attempt, step) && usual().all(|(run, attempt, _)| has(run, attempt, step)))
}

/// Whether an attempt has ended at a message to the store, without any of the work that it usually does.
pub fn is_locked_out(run: &History<'_>, attempt: usize, baseline: &Baseline<'_>) -> bool {
    run.steps(attempt).last().is_some_and(|(_, step)| is_message(step))
        && run.effects_of(attempt).next().is_none()
        && falls_short(run, attempt, baseline)
}

/// Explains why the store may hold data besides a lock; `None` if each copy sends it the same, whether it works
/// first or second. Nothing that one copy writes there then reaches the writes of the next.
pub fn unseen_data(baseline: &Baseline<'_>) -> Option<Doubt> {
    let copies = baseline.first().filter(|_| baseline.usual.iter().any(is_used))?.attempts.len();
    if copies == 1 {
        return Some(Doubt::StoreData(None));
    }
    (0..copies).find_map(|copy| {
        let messages = |is_first: bool| -> Vec<Messages<'_>> {
            let own = baseline.attempts_of(copy).filter(|(_, attempt, _)| (*attempt == 0) == is_first);
            own.map(|(run, attempt, _)| messages(run, attempt)).collect()
        };
        let (first, later) = (messages(true), messages(false));
        let mut names = first.iter().chain(&later).flat_map(|messages| messages.keys());
        let (name, _) = names.find(|name| {
            let contents = |all: &'_ [Messages<'_>]| -> Vec<Option<String>> {
                all.iter().map(|messages| messages.get(*name).map(|it| (*it).to_owned())).collect()
            };
            !first.is_empty() && differ(&contents(&first), &contents(&later))
        })?;
        Some(Doubt::StoreData(Some((*name).to_owned())))
    })
}

fn messages<'a>(run: &History<'a>, attempt: usize) -> Messages<'a> {
    let mut by_name = BTreeMap::<&str, Vec<&str>>::new();
    for (_, step) in run.steps(attempt) {
        if let [Fact::Sent { content, .. }] = &step.facts[..] {
            by_name.entry(&step.statement.name).or_default().push(content);
        }
    }
    let numbered = by_name.into_iter().flat_map(|(name, mut contents)| {
        // The threads of a client open their connections in any order.
        contents.sort_by_key(|content| if is_text(content) { 0 } else { content.chars().count() });
        contents.into_iter().enumerate().map(move |(position, content)| ((name, position), content))
    });
    numbered.collect()
}

/// Whether a message differs between two groups of repeats, apart from the parts that vary within a group. `None`
/// stands for a run in which it was not sent.
fn differ(one: &[Option<String>], other: &[Option<String>]) -> bool {
    let is_missing = |group: &[Option<String>]| group.iter().all(Option::is_none);
    if is_missing(one) || is_missing(other) {
        return [one, other].iter().any(|group| group.iter().all(Option::is_some));
    }
    let is_text = one.iter().chain(other).flatten().all(|content| is_text(content));
    let split = |content: &String| -> Vec<String> {
        match is_text {
            true => content
                .split(|c: char| !c.is_alphanumeric() && !".:+-_".contains(c))
                .map(str::to_owned)
                .collect(),
            false => content.chars().map(String::from).collect(),
        }
    };
    let groups = [one, other].map(|group| group.iter().flatten().map(split).collect::<Vec<_>>());
    let length = groups[0][0].len();
    let (start, reach) =
        if is_text { (0, 0) } else { (if length > 4 * HEADER { HEADER } else { 0 }, SAME_NUMBER) };
    let varies = |at: usize| groups.iter().any(|group| group.iter().any(|it| it.get(at) != group[0].get(at)));
    groups.iter().flatten().any(|parts| parts.len() != length)
        || (start..length).any(|at| {
            groups[0][0][at] != groups[1][0][at] && !(at.saturating_sub(reach)..=at + reach).any(varies)
        })
}

#[cfg(test)]
mod tests {
    fn differ(one: [&str; 2], other: [&str; 2]) -> bool {
        let [one, other] = [one, other].map(|group| group.map(|it| (!it.is_empty()).then(|| it.to_owned())));
        super::differ(&one, &other)
    }

    #[test]
    fn a_count_is_told_from_a_time_next_to_it() {
        assert!(!differ(["n=1 t=9.5", "n=1 t=10.6"], ["n=1 t=9.9", "n=1 t=11"]));
        assert!(differ(["n=1 t=9.5", "n=1 t=10.6"], ["n=2 t=9.9", "n=2 t=11"]));
        assert!(!differ(["\x01\0t\0a\x01", "\x01\0t\0b\x01"], ["\x01\0t\0c\x02", "\x01\0t\0d\x02"]));
        assert!(differ(["\x01\0t\0a\x01", "\x01\0t\0b\x01"], ["\x02\0t\0c\x02", "\x02\0t\0d\x02"]));
    }

    #[test]
    fn a_message_that_only_the_first_copy_sends_counts_unless_it_is_chance() {
        assert!(differ(["insert", "insert"], ["", ""]));
        assert!(!differ(["ping", ""], ["", ""]));
    }
}
