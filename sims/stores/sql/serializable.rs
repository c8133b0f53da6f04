//! PostgreSQL's serializable isolation level, which aborts transactions that may fit no serial order.
//!
//! A transaction *misses* a concurrent write if it reads the data without seeing that write. A *pivot* has
//! missed the write of a transaction that committed first, and another transaction has missed the pivot's
//! write. Every anomaly has a pivot (Ports and Grittner, "Serializable Snapshot Isolation in PostgreSQL",
//! 2012).
//!
//! PostgreSQL scans a small table without its index, so here every read conflicts with every write.

use super::SqlSessionId;

/// The placeholder time of an event that has not happened yet. It is later than every real time.
const LATER: u64 = u64::MAX;

/// A serializable transaction that is open or has committed. Its timestamps come from the logical clock
/// `SerialOrder::clock`.
struct Member {
    session: SqlSessionId,
    began: u64,
    committed: u64,
    /// When the transaction's writes became visible, which is after its commit was synced to disk.
    ended: u64,
    has_read: bool,
    has_written: bool,
    /// The earliest commit time among the concurrent transactions whose writes this transaction's reads did
    /// not see; `LATER` if there is none.
    missed: u64,
}

/// An operation at which a serializable transaction can fail with a serialization error.
#[derive(Clone, Copy)]
pub(super) enum SerialStep {
    Read,
    Write,
    Commit,
}

/// Detects serialization anomalies among the open transactions and the committed ones that overlap them.
#[derive(Default)]
pub(super) struct SerialOrder {
    members: Vec<Member>,
    /// Sessions whose transaction fails at its next step.
    doomed: Vec<SqlSessionId>,
    clock: u64,
}

impl SerialOrder {
    /// Adds a transaction when it takes its snapshot.
    pub fn begin(&mut self, session: SqlSessionId) {
        let (began, [committed, ended, missed]) = (self.clock, [LATER; 3]);
        self.members.push(Member {
            session,
            began,
            committed,
            ended,
            missed,
            has_read: false,
            has_written: false,
        });
    }

    /// Records a transaction's read, write or commit. Returns `false` if the transaction must fail with a
    /// serialization error. Transactions at lower isolation levels always succeed.
    pub fn allows(&mut self, session: SqlSessionId, step: SerialStep) -> bool {
        if let Some(place) = self.place_of(session).filter(|place| self.members[*place].committed == LATER) {
            self.clock += 1;
            let member = &mut self.members[place];
            match step {
                SerialStep::Read if member.has_read => {}
                SerialStep::Read => {
                    member.has_read = true;
                    self.members[place..].rotate_left(1);
                }
                SerialStep::Write => member.has_written = true,
                SerialStep::Commit => member.committed = self.clock,
            }
            self.note_missed_commits();
            while let Some(victim) = self.victim() {
                self.doomed.push(self.members.remove(victim).session);
            }
        }
        !self.doomed.contains(&session)
    }

    /// Ends the session's transaction. If it did not commit, its reads and writes can no longer make other
    /// transactions fail.
    pub fn end(&mut self, session: SqlSessionId) {
        self.doomed.retain(|doomed| *doomed != session);
        let Some(place) = self.place_of(session) else { return };
        self.clock += 1;
        self.members[place].ended = if self.members[place].committed == LATER { 0 } else { self.clock };
        let oldest = self.members.iter().filter(|it| it.ended == LATER).map(|it| it.began).min();
        self.members.retain(|it| it.ended > oldest.unwrap_or(LATER));
    }

    fn place_of(&self, session: SqlSessionId) -> Option<usize> {
        self.members.iter().position(|it| it.session == session && it.ended == LATER)
    }

    fn note_missed_commits(&mut self) {
        for place in 0..self.members.len() {
            let reader = &self.members[place];
            if reader.committed == LATER {
                let missed = self.members.iter().filter(|writer| reader.misses(writer));
                self.members[place].missed = missed.map(|writer| writer.committed).min().unwrap_or(LATER);
            }
        }
    }

    /// The index of a transaction to abort to prevent a serialization anomaly, if any. The victim is the
    /// pivot: a transaction that read without seeing a concurrent write, and whose own write another reader
    /// did not see. If the pivot has already committed, that reader is the victim.
    fn victim(&self) -> Option<usize> {
        let members = || self.members.iter().enumerate();
        members().filter(|(_, pivot)| pivot.missed != LATER).find_map(|(place, pivot)| {
            let readers = members().filter(|(other, reader)| *other != place && reader.misses(pivot));
            let pairs = readers.filter(|(_, reader)| pivot.missed <= reader.serial_time());
            pairs.flat_map(|(other, _)| [place, other]).find(|it| self.members[*it].committed == LATER)
        })
    }
}

impl Member {
    fn misses(&self, writer: &Member) -> bool {
        self.has_read && writer.has_written && writer.ended > self.began
    }

    /// The transaction's position in the serial order: its commit time, or its snapshot time if it committed
    /// without writing.
    fn serial_time(&self) -> u64 {
        if self.has_written || self.committed == LATER { self.committed } else { self.began }
    }
}
