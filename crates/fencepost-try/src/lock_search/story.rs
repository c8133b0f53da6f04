//! Describes a run as a short story: the few events that matter, each with its time.

use crate::fault::InjectedFault;
use crate::lock_search::finding::{JudgedRun, ProgramFinding, violations};
use crate::lock_search::locks::{Locks, commands};
use crate::lock_search::log::{CommandIndex, NextAction, Observation};
use crate::lock_search::run::RunOutcome;
use crate::output_lines::{LineMeaning, is_message};
use crate::store::value::{LoggedKeyChange, StoreKey};
use crate::words::{copy_name, fault_line, round_lease, shorten, time};
use fencepost_machine::host::ProgramExit;
use fencepost_model::{Evidence, Instant, property_name};
use fencepost_report::program::StoryStep;
use std::collections::{BTreeMap, BTreeSet};

/// Selects the important events of a run, such as grants, writes and faults, and describes each in a line.
pub fn story(outcome: &RunOutcome, locks: &Locks, judged: &JudgedRun) -> Vec<StoryStep> {
    let mut story = Story {
        locks,
        words: commands(&outcome.log),
        harmful: overwriting_commands(judged),
        data: data_keys(outcome, locks),
        late: late_lines(judged),
        done: BTreeSet::new(),
        last_printed: BTreeMap::new(),
        by_holder: &judged.history.by_holder,
        now: Instant::START,
        lines: Vec::new(),
    };
    for entry in &outcome.log {
        story.now = entry.at;
        story.observe(&entry.what);
    }
    story.lines
}

struct Story<'a> {
    locks: &'a Locks,
    words: BTreeMap<CommandIndex, &'a [Vec<u8>]>,
    harmful: BTreeSet<CommandIndex>,
    data: BTreeSet<&'a StoreKey>,
    late: BTreeSet<(Instant, &'a String)>,
    /// The names of the jobs that the programs have reported as done so far.
    done: BTreeSet<&'a String>,
    /// For each program instance, the printed line that best explains its failure, unless the story already
    /// shows it.
    last_printed: BTreeMap<usize, &'a String>,
    by_holder: &'a BTreeSet<(CommandIndex, StoreKey)>,
    now: Instant,
    lines: Vec<StoryStep>,
}

impl<'a> Story<'a> {
    /// Adds a line to the story. Of consecutive identical lines, such as renewals, only the last is kept.
    fn add_line(&mut self, who: String, text: String, wrong: Option<&'static str>) {
        self.lines.pop_if(|last| last.who == who && last.text == text && last.wrong.is_none());
        let at = fencepost_report::program::words::seconds(self.now);
        self.lines.push(StoryStep { at, who, text, wrong: wrong.map(str::to_owned) });
    }

    fn observe(&mut self, what: &'a Observation) {
        match what {
            Observation::Executed { copy, command, keys, .. } => {
                for change in keys {
                    if self.locks.leases.contains_key(&change.key) {
                        self.lock_key_used(*copy, *command, change);
                    } else if self.data.contains(&change.key) {
                        let is_wrong = change.is_written && self.harmful.contains(command);
                        self.add_line(
                            copy_name(*copy),
                            data_line(change),
                            is_wrong.then_some("overwrites what another copy wrote meanwhile"),
                        );
                    }
                }
            }
            Observation::Vanished { key, .. } => {
                self.add_line("redis".to_owned(), format!("has lost {}", key.text()), None)
            }
            // Skip queries that change nothing: a program that polls for a database lock may send hundreds.
            Observation::Queried { changed: 0, .. } if self.locks.is_by_lines() => {}
            Observation::Queried { copy, statement, changed, .. } => {
                let changed = if *changed > 0 { format!(" ({changed} changed)") } else { String::new() };
                self.add_line(copy_name(*copy), format!("{}{changed}", shorten(statement, 64)), None);
            }
            Observation::FaultInjected { copy, fault, next_action, .. } => {
                let who = if fault.affects_server() {
                    self.locks.store.name().to_lowercase()
                } else {
                    copy_name(*copy)
                };
                let moment = describe_moment(&self.words, &who, &copy_name(*copy), next_action);
                self.add_line(who, format!("{}, {moment}", fault_line(*fault, self.locks.store)), None);
            }
            Observation::FaultEnded { fault: InjectedFault::Failover, .. } => {
                self.add_line("redis".to_owned(), "dies, and only its replica is left".to_owned(), None)
            }
            Observation::Printed { copy, line, meaning } if is_message(line) => {
                self.printed(*copy, line, meaning)
            }
            Observation::Ended { copy, how } if *how != ProgramExit::Code(0) => {
                let last_line =
                    self.last_printed.get(copy).map(|last_line| format!(": {}", shorten(last_line, 120)));
                self.add_line(copy_name(*copy), format!("{how}{}", last_line.unwrap_or_default()), None);
            }
            _ => {}
        }
    }

    fn printed(&mut self, copy: usize, line: &'a String, meaning: &'a LineMeaning) {
        let wrong = match meaning {
            LineMeaning::Nothing => {
                self.last_printed.insert(copy, line);
                return;
            }
            LineMeaning::Effect { job: Some(job) } if !self.done.insert(job) => {
                Some("this job was done before")
            }
            LineMeaning::Effect { job: None } if self.late.contains(&(self.now, line)) => {
                Some("another copy has had the lock meanwhile")
            }
            _ => None,
        };
        self.last_printed.remove(&copy);
        self.add_line(copy_name(copy), format!("prints: {}", shorten(line, 120)), wrong);
    }

    fn lock_key_used(&mut self, copy: usize, command: CommandIndex, change: &LoggedKeyChange) {
        let (key, is_holder) = (change.key.text(), self.by_holder.contains(&(command, change.key.clone())));
        match &change.after {
            _ if !change.is_written => {}
            Some(_) if is_holder && change.before.is_some() => {
                self.add_line(copy_name(copy), format!("renews {key}"), None)
            }
            Some(taken) => {
                let lease = taken
                    .expires
                    .map(|expires| format!(" for {}", time(round_lease(expires.since(self.now)))));
                self.add_line(
                    "redis".to_owned(),
                    format!("gives {key} to {}{}", copy_name(copy), lease.unwrap_or_default()),
                    None,
                );
            }
            None if is_holder => self.add_line(copy_name(copy), format!("gives {key} back"), None),
            None => self.add_line(copy_name(copy), format!("removes {key}"), Some("another copy holds it")),
        }
    }
}

/// The keys that hold the program's data. Excludes keys that never exist, and a library's internal keys,
/// which change when it releases a lock.
fn data_keys<'a>(outcome: &'a RunOutcome, locks: &Locks) -> BTreeSet<&'a StoreKey> {
    let words = commands(&outcome.log);
    let (mut existing, mut of_library) = (BTreeSet::new(), BTreeSet::new());
    for entry in &outcome.log {
        let Observation::Executed { command, keys, .. } = &entry.what else { continue };
        let is_release = locks.is_release(words[command]);
        for change in keys.iter().filter(|change| change.before.is_some() || change.after.is_some()) {
            existing.insert(&change.key);
            if is_release && change.is_written {
                of_library.insert(&change.key);
            }
        }
    }
    existing.difference(&of_library).copied().collect()
}

/// The commands that overwrote another program copy's update.
fn overwriting_commands(judged: &JudgedRun) -> BTreeSet<CommandIndex> {
    if !judged.findings.iter().any(|finding| matches!(finding, ProgramFinding::LostUpdate { .. })) {
        return BTreeSet::new();
    }
    let lost = violations(&judged.judgement, property_name::NO_LOST_UPDATE);
    let late = lost.iter().filter_map(|violation| match &violation.evidence {
        Evidence::LostUpdate { second, .. } => Some(second.op as usize - 1),
        _ => None,
    });
    late.collect()
}

/// The printed lines, with their times, in which a program reported finished work too late: a newer holder of
/// the lock had already done its own work.
fn late_lines(judged: &JudgedRun) -> BTreeSet<(Instant, &String)> {
    let late = violations(&judged.judgement, property_name::EXCLUSIVE_EFFECT);
    let line =
        |event: u64| Some((judged.history.events.get(event as usize)?.at, judged.history.lines.get(&event)?));
    late.iter().filter_map(|violation| line(violation.event)).collect()
}

fn data_line(change: &LoggedKeyChange) -> String {
    let (key, value) = (change.key.text(), change.after.as_ref().map(|value| shorten(&value.text(), 40)));
    match (change.is_written, value) {
        (false, Some(value)) => format!("reads {key}: {value}"),
        (false, None) => format!("reads {key}: nothing there"),
        (true, None) => format!("removes {key}"),
        (true, Some(value)) => {
            let verb = if change.is_from_program { "writes" } else { "changes" };
            format!("{verb} {key} = {value}")
        }
    }
}

fn describe_moment(
    words: &BTreeMap<CommandIndex, &[Vec<u8>]>,
    who: &str,
    copy: &str,
    next_action: &NextAction,
) -> String {
    let it = if who == copy { "it" } else { copy };
    match next_action {
        NextAction::Send(words) if words.is_empty() => {
            format!("just before {it} sends the next part of a query")
        }
        NextAction::Send(words) => format!("just before {it} sends: {}", command(words)),
        NextAction::Receive(Some(answered)) => {
            format!("just before {it} sees the answer to: {}", command(words[answered]))
        }
        NextAction::Receive(None) => format!("just before {it} is told something"),
    }
}

/// A command as text for people, with scripts and long values shortened.
pub fn command(words: &[Vec<u8>]) -> String {
    let longest = if words.len() == 1 { 72 } else { 24 };
    let text = |word: &Vec<u8>| {
        if std::str::from_utf8(word).is_err() {
            return format!("({} bytes)", word.len());
        }
        shorten(&String::from_utf8_lossy(word).split_whitespace().collect::<Vec<_>>().join(" "), longest)
    };
    shorten(&words.iter().map(text).collect::<Vec<_>>().join(" "), 72)
}
