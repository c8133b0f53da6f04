//! Adds up the loss of a whole run in the units of its workload: items, money, edits or jobs.
//!
//! The resource stores only versions. The value of a version is that of the version which its writer had
//! read, plus the writer's change. So one late write undoes all the writes that it did not see.

use super::recorded_run::RecordedRun;
use crate::formatting::counted;
use fencepost_model::{Access, Call, ClientEvent, Event, EventKind, LockId, OpTag, Site, UseCase};
use std::collections::{BTreeMap, BTreeSet};

/// The amount of each transfer, in dollars.
const AMOUNT: i64 = 100;

/// Describes the loss in a sentence; `None` if there is none, or the workload has no units.
pub(super) fn total_loss(run: &RecordedRun<'_>) -> Option<String> {
    let missing = |noun| {
        let (made, kept) = sums(run.history, &mut |_| 1);
        (made > kept).then(|| (counted(made as u64, noun), made - kept))
    };
    let overwritten = |noun| missing(noun).map(|(all, lost)| format!("delayed writes undid {lost} of {all}"));
    let repeated = |noun, verb| {
        let jobs = jobs(run.history);
        let (times, distinct) = (jobs.len(), BTreeSet::from_iter(jobs).len());
        (times > distinct).then(|| format!("clients {verb} {} {times} times", counted(distinct as u64, noun)))
    };
    let loss = match run.roster.use_case? {
        UseCase::FlashSale => missing("item")
            .map(|(all, lost)| format!("the shop sold {all}, {lost} more than it took from the stock")),
        UseCase::Transfer | UseCase::TransferWithId => money(run.history),
        UseCase::Document => overwritten("edit"),
        UseCase::PackageManager => overwritten("upgrade step"),
        UseCase::Leader => overwritten("decision"),
        UseCase::Queue => repeated("message", "processed"),
        UseCase::Scheduler | UseCase::Tick => repeated("job", "ran"),
        UseCase::Create => repeated("record", "inserted"),
        UseCase::ResumableSteps => repeated("step", "did"),
        UseCase::ReadBeforeLock | UseCase::Uninterrupted => overwritten("update"),
        UseCase::Repeatable | UseCase::ClaimFirst | UseCase::Call | UseCase::ClaimCallRecord => None,
        UseCase::CacheRefill => repeated("cache value", "computed"),
        UseCase::Pool | UseCase::Recursive | UseCase::Downgrade | UseCase::Upgrade => None,
    };
    Some(format!("In the whole run, {}.", loss?))
}

/// Returns the expected total (the sum of all committed changes) and the actual total in the final data. They
/// differ if updates were lost.
fn sums(history: &[Event], change_of: &mut dyn FnMut(OpTag) -> i64) -> (i64, i64) {
    let (mut made, mut staged, mut values, mut last) = (0, BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
    for (tag, tenure, lock, access) in history.iter().filter_map(Event::accepted) {
        if let Access::Write { .. } | Access::Stage { .. } = access {
            *staged.entry(tenure).or_insert(0) += change_of(tag);
        }
        if let Access::Write { parent, version } | Access::Commit { parent, version } = access {
            let change = staged.remove(&tenure).unwrap_or(0);
            let value = values.get(&(lock, parent)).unwrap_or(&0) + change;
            made += change;
            values.insert((lock, version), value);
            last.insert(lock, value);
        }
    }
    (made, last.values().sum())
}

/// Lists the completed jobs, including repeated ones. Jobs are calls to an external provider if the run has
/// any, and otherwise updates of the resource.
fn jobs(history: &[Event]) -> Vec<(LockId, u64)> {
    let at = |site| -> Vec<_> {
        let there = history.iter().filter_map(Event::accepted).filter(|(.., access)| access.site() == site);
        there.filter_map(|(_, _, lock, access)| Some((lock, access.completed_from()?))).collect()
    };
    let outside = at(Site::Provider);
    if outside.is_empty() { at(Site::Resource) } else { outside }
}

/// Says how much money vanished or appeared; `None` if the accounts balance. A transfer lasts from an owner's
/// acquire to its next release, and its first write is the debit.
fn money(history: &[Event]) -> Option<String> {
    let (mut open, mut transfer_of, mut debits) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
    for event in history {
        if let EventKind::Client(ClientEvent::Invoked { tag, call, .. }) = event.kind {
            let owner = (tag.owner, tag.incarnation);
            if call == Call::Acquire {
                transfer_of.insert(tag.of_attempt(), *open.entry(owner).or_insert(tag));
            } else if call == Call::Release {
                open.remove(&owner);
            }
        }
    }
    let (_, balance) = sums(history, &mut |write| {
        let debit = *debits.entry(transfer_of.get(&write.of_attempt())).or_insert(write);
        if write == debit { -AMOUNT } else { AMOUNT }
    });
    let verb = if balance < 0 { "vanished" } else { "appeared from nowhere" };
    let transfers = counted(debits.len() as u64, "transfer");
    (balance != 0).then(|| format!("${} {verb} in {transfers} of ${AMOUNT}", balance.abs()))
}
