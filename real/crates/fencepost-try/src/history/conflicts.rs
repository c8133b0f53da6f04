//! Finds stale reads: one attempt reads something, and another commits the next write to it.

use super::History;
use super::items::named_items;
use crate::record::{Origin, Step};
use fencepost_findings::facts::{Item, ItemKind};
use fencepost_wire::{Fact, StatementKind, shape};
use std::collections::{BTreeMap, BTreeSet};

/// A read, and the write that overtook it. Adya calls that an anti-dependency.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Conflict {
    pub item: Item,
    pub reader: usize,
    pub writer: usize,
    /// The indices of the events: of the read, of the start of its snapshot or else the read again, and of the commit.
    pub read: usize,
    pub snapshot: usize,
    pub write: usize,
    /// The index of the event in which the reader has seen the new state; `usize::MAX` if it never has.
    pub refreshed: usize,
    /// Whether the reader also depends on the writer, so that no order of the two explains both.
    pub is_cycle: bool,
    /// Whether the statement did nothing but read.
    pub is_plain: bool,
}

/// A table, or a key by its server, database and name.
type Address<'a> = (Item, Option<(Option<usize>, u32, &'a str)>);

struct Access<'a> {
    /// The index of the event, and that of the state which it sees.
    index: usize,
    snapshot: usize,
    sees: usize,
    attempt: usize,
    address: Address<'a>,
    is_write: bool,
}

/// Whether a step has changed nothing, and called nobody.
pub fn is_read(step: &Step) -> bool {
    let changes = |it: &Fact| matches!(it, Fact::Wrote { .. } | Fact::Called(_) | Fact::Published { .. });
    step.keys.iter().all(|key| !key.is_written) && !step.facts.iter().any(changes)
}

impl Conflict {
    /// Whether the reader has an effect on one of these items while it still believes in what it read.
    pub fn reaches(&self, run: &History<'_>, items: &BTreeSet<Item>) -> bool {
        let mut effects = run.effects_of(self.reader);
        effects.any(|it| (self.write..self.refreshed).contains(&it.index) && !it.items.is_disjoint(items))
    }
}

/// All stale reads of a run, in the order of the reads. Those of locks are left out.
pub fn of(run: &History<'_>) -> Vec<Conflict> {
    let accesses = accesses(run);
    let writes: Vec<&Access<'_>> = accesses.iter().filter(|it| it.is_write).collect();
    let depends = |reader: usize, writer: usize| {
        writes.iter().any(|write| {
            let mut same = accesses.iter().filter(|it| it.address == write.address);
            same.any(|it| match (write.attempt, it.attempt) {
                pair if pair == (writer, reader) => write.index < it.index,
                pair => pair == (reader, writer) && it.index < write.index,
            })
        })
    };
    let (mut conflicts, mut cycles) = (Vec::new(), BTreeMap::new());
    for read in accesses.iter().filter(|it| !it.is_write) {
        let next = writes
            .iter()
            .find(|it| it.index >= read.sees && it.index != read.index && it.address == read.address);
        let Some((write, step)) =
            next.filter(|it| it.attempt != read.attempt).zip(run.events[read.index].step())
        else {
            continue;
        };
        let sees_anew = |again: &&Access<'_>| {
            let is_telling = |fact: &Fact| {
                matches!(
                    fact,
                    Fact::Unmatched { .. } | Fact::Granted { is_row: true, .. } | Fact::Failed { .. }
                )
            };
            let own = run.events[again.index]
                .step()
                .filter(|_| (again.attempt, &again.address) == (read.attempt, &read.address));
            own.is_some_and(|it| {
                again.index > write.index.max(read.index)
                    && (it.statement.name == step.statement.name && again.sees > write.index
                        || it.facts.iter().any(is_telling))
            })
        };
        conflicts.push(Conflict {
            item: read.address.0.clone(),
            reader: read.attempt,
            writer: write.attempt,
            read: read.index,
            snapshot: read.snapshot,
            write: write.index,
            refreshed: accesses
                .iter()
                .filter(|it| !it.is_write)
                .find(sees_anew)
                .map_or(usize::MAX, |it| it.index),
            is_cycle: *cycles
                .entry((read.attempt, write.attempt))
                .or_insert_with(|| depends(read.attempt, write.attempt)),
            is_plain: is_read(step),
        });
    }
    conflicts
}

/// The first read of a job that comes before a held request has committed the same data; `None` if there is none.
pub fn early_job(run: &History<'_>) -> Option<usize> {
    let is_request = |index: usize| run.events[index].step().is_some_and(|step| step.origin.is_request());
    let late =
        Vec::from_iter(run.effects.iter().filter(|it| is_request(it.index) && run.was_held(it.attempt)));
    let mut jobs = run.all_steps().filter(|(_, step)| step.origin == Origin::Job);
    let is_early = |(index, step): &(usize, &Step)| {
        let queued = |attempt| run.effects_of(attempt).any(|it| it.index < *index);
        late.iter()
            .any(|it| it.index > *index && queued(it.attempt) && !it.items.is_disjoint(&named_items(step)))
    };
    jobs.find(is_early).map(|(index, _)| index)
}

/// The reads and writes of a run in their order. A write counts at its commit, and a read at its snapshot.
fn accesses<'a>(run: &History<'a>) -> Vec<Access<'a>> {
    let (mut all, mut snapshots) = (Vec::new(), BTreeMap::new());
    let locks: BTreeSet<&String> = run.locks.iter().map(|event| &event.lock).collect();
    let tables: BTreeSet<&Item> =
        run.effects.iter().flat_map(|it| &it.items).filter(|it| it.kind == ItemKind::Table).collect();
    let mut effects = run.effects.iter().peekable();
    for (index, step) in run.all_steps() {
        if step.facts.contains(&Fact::TookSnapshot) {
            // A statement that waits for a lock has taken its snapshot before the wait.
            snapshots.insert(
                step.connection,
                (index, run.events.partition_point(|it| it.at <= step.sent).min(index)),
            );
        }
        let (snapshot, sees) = snapshots.get(&step.connection).copied().unwrap_or((index, index));
        let attempt = run.events[index].attempt;
        let mut add =
            |address, is_write| all.push(Access { index, snapshot, sees, attempt, address, is_write });
        let is_answered = |it: &Fact| matches!(it, Fact::Read { .. });
        for key in step.keys.iter().filter(|key| !locks.contains(&key.name)) {
            let address = (
                ItemKind::Keys.named(shape(&key.name)),
                Some((step.server, key.database, key.name.as_str())),
            );
            add(address.clone(), false);
            if key.is_written {
                add(address, true);
            }
        }
        let reads = is_read(step) && !step.has_injected_error() || step.facts.iter().any(is_answered);
        // A commit that was held names the tables of its write.
        if step.keys.is_empty()
            && step.server.is_some()
            && reads
            && step.statement.kind != StatementKind::Commit
        {
            // A stored function may have read any table.
            let hidden = tables.iter().filter(|_| step.is_function_call()).map(|item| (*item).clone());
            hidden.chain(named_items(step)).for_each(|item| add((item, None), false));
        }
        while effects.next_if(|effect| effect.index < index).is_some() {}
        let written =
            effects.next_if(|effect| effect.index == index).into_iter().flat_map(|effect| &effect.items);
        written.filter(|item| item.kind != ItemKind::Keys).for_each(|item| add((item.clone(), None), true));
        if step.facts.iter().any(|fact| matches!(fact, Fact::Committed | Fact::RolledBack)) {
            snapshots.remove(&step.connection);
        }
    }
    all
}
