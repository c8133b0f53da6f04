//! Lists the ways to do the work of a run without overlap.

use super::effects::Effect;
use super::locks::{LockChange, LockKind};
use super::reference::Reference;
use crate::fault::InjectedFault;
use crate::record::{Happening, RunRecord};
use crate::schedule::{Extent, Serial, Turn};
use fencepost_model::Span;
use std::collections::BTreeSet;

/// All orders are listed for up to this many turns. With more, only the order that the run suggests is.
const MAX_PERMUTED: usize = 4;
/// A copy that begins this much later than the fault has waited for a lease.
const LATE: Span = Span::from_millis(500);

/// The work that the copies of a run had accepted. A copy that was refused or fenced off has done less than
/// its whole work, and a copy that tried again has done more.
#[derive(Debug, Default)]
pub struct AcceptedWork {
    /// Each try with the index of its last event, in the order of each attempt.
    tries: Vec<(usize, Turn)>,
    /// The parts that a copy wrote on a path that it never takes without overlap, as when it logs a refusal.
    pub side_parts: BTreeSet<String>,
    /// Whether an attempt began its work more than once.
    pub has_retry: bool,
}

impl AcceptedWork {
    pub fn of(run: &RunRecord, reference: &Reference) -> AcceptedWork {
        let mut work = AcceptedWork::default();
        for (index, attempt) in run.attempts.iter().enumerate() {
            let paths = reference.paths(attempt.copy);
            let is_path = |effects: &[&Effect]| {
                let is_prefix =
                    |path: &Vec<Effect>| path.iter().zip(effects).all(|(a, b)| a.statements == b.statements);
                paths.iter().any(|path| path.len() >= effects.len() && is_prefix(path))
            };
            let effects = reference.effects(run, index);
            let mut tries: Vec<Vec<&Effect>> = vec![Vec::new()];
            for effect in &effects {
                let current = tries.last_mut().expect("there is a first try");
                let is_aside = !attempt.is_success()
                    || effect.statements.iter().all(|name| name.starts_with("insert"))
                    || paths.iter().flatten().all(|usual| usual.parts.is_disjoint(&effect.parts));
                if is_path(&[current.as_slice(), &[effect]].concat()) {
                    current.push(effect);
                } else if is_path(&[effect]) {
                    tries.push(vec![effect]);
                } else if is_aside {
                    work.side_parts.extend(effect.parts.iter().cloned());
                } else {
                    current.push(effect);
                }
            }
            work.has_retry |= tries.len() > 1;
            let whole = paths.iter().map(Vec::len).max().unwrap_or(0);
            for effects in tries {
                let extent =
                    if effects.len() >= whole { Extent::Whole } else { Extent::Effects(effects.len()) };
                work.tries
                    .extend(effects.last().map(|last| (last.index, Turn { copy: attempt.copy, extent })));
            }
        }
        work.tries.sort();
        work
    }

    /// Whether this schedule does the same work, in any order.
    pub fn is_done_by(&self, serial: &Serial) -> bool {
        let (mut own, mut other) = (self.turns(), serial.turns.clone());
        own.sort();
        other.sort();
        own == other
    }

    fn turns(&self) -> Vec<Turn> {
        self.tries.iter().map(|(_, turn)| turn.clone()).collect()
    }
}

/// The schedules in which all attempts of the run do their whole work.
pub fn whole(run: &RunRecord, reference: &Reference) -> Vec<Serial> {
    let mut attempts: Vec<_> = run.attempts.iter().collect();
    attempts.sort_by_key(|attempt| attempt.answer.as_ref().map(|(at, _)| *at));
    let orders = orders(&Serial::whole(attempts.into_iter().map(|attempt| attempt.copy)).turns);
    let mut all = with_gaps(&orders, run, reference);
    // A copy that was paused does the rest of its work at a later time of day.
    let late = all.iter().filter(|it| it.gap > Span::ZERO).map(|it| Serial {
        wait: it.gap,
        gap: Span::ZERO,
        ..it.clone()
    });
    all.extend(late.collect::<Vec<_>>());
    all
}

/// The schedules in which each copy does as much as it did in the run, or meets the same fault.
pub fn partial(run: &RunRecord, work: &AcceptedWork, reference: &Reference) -> Vec<Serial> {
    let mut all = orders(&work.turns());
    if let Some((overlap, fault)) = run.schedule.overlap().and_then(|it| Some((it, it.fault?))) {
        let is_failure = !matches!(
            fault,
            InjectedFault::SetClock(_) | InjectedFault::SetStoreClock(_) | InjectedFault::Failover
        ) && (fault.length().is_none() || fault.affects_server())
            && !run.schedule.hits_waiter();
        let copy = overlap.place.copy;
        let mut turns = vec![Turn { copy, extent: Extent::Fault(overlap.place.clone(), fault) }];
        turns.extend(work.turns().into_iter().filter(|turn| turn.copy != copy));
        all.extend(orders(&turns).into_iter().filter(|_| is_failure));
    }
    if run.schedule.hits_waiter() {
        // A waiter may write, as to a counter, but it has not begun its work.
        let killed = run.events.iter().find(|it| matches!(it.what, Happening::Fault(_))).map(|it| it.attempt);
        let survivors = run.attempts.iter().enumerate().filter(|(index, _)| Some(*index) != killed);
        all.extend(orders(&Serial::whole(survivors.map(|(_, attempt)| attempt.copy)).turns));
    }
    with_gaps(&all, run, reference)
}

/// Whether a lock that a cut-off copy left behind has kept another from its turn. Such a run has not done the
/// work of its schedule, and would explain a lost update.
pub fn is_locked_out(serial: &Serial, run: &RunRecord, reference: &Reference) -> bool {
    let events = reference.locks.events(run);
    let is_short = |(attempt, turn): (usize, &Turn)| {
        let own = || events.iter().filter(move |event| event.attempt == attempt);
        let effects = reference.effects(run, attempt).len();
        let fewest = reference.paths(turn.copy).iter().map(Vec::len).min().unwrap_or(0);
        let has_done_its_turn = match turn.extent {
            Extent::Whole => own().any(|event| event.is_grant() && event.kind != LockKind::Row),
            Extent::Effects(count) => effects >= count,
            Extent::Fault(..) => true,
        };
        // A copy may also read a lock and leave, which shows only in how little it does.
        !has_done_its_turn && (effects < fewest || own().any(|event| event.change == LockChange::Refused))
    };
    !serial.is_whole() && serial.turns.iter().enumerate().any(is_short)
}

/// Each order without a gap, and with one as well if leases had time to end in the run.
fn with_gaps(orders: &[Vec<Turn>], run: &RunRecord, reference: &Reference) -> Vec<Serial> {
    let waited = run.delay().filter(|_| run.schedule.fault().is_some()).map(|(at, _)| run.end().since(at));
    let stepped = match run.schedule.fault() {
        Some(InjectedFault::SetClock(nanos) | InjectedFault::SetStoreClock(nanos)) => {
            Some(Span(nanos.unsigned_abs()))
        }
        _ => None,
    };
    let gap = waited.max(stepped).filter(|waited| *waited > LATE).map(|waited| {
        let lease = reference.longest_lease().map(|lease| lease + Span::from_secs(1));
        lease.filter(|lease| waited < lease.saturating_mul(3)).unwrap_or_else(|| reference.table_lease())
    });
    // Orders that differ only in the names of equal copies are run only for two turns without a gap.
    let mut seen = BTreeSet::new();
    let is_new = |serial: &Serial| {
        let extents: Vec<Extent> = serial.turns.iter().map(|turn| turn.extent.clone()).collect();
        let is_cheap = extents.len() < 3 && serial.gap == Span::ZERO;
        !reference.hints.are_alike || is_cheap || seen.insert((extents, serial.gap))
    };
    let serial =
        |gap| orders.iter().map(move |turns| Serial { turns: turns.clone(), gap, ..Serial::default() });
    serial(Span::ZERO).chain(gap.into_iter().flat_map(serial)).filter(is_new).collect()
}

/// The orders of these turns, the given one first. The turns of one copy keep their order.
fn orders(turns: &[Turn]) -> Vec<Vec<Turn>> {
    if turns.len() <= 1 || turns.len() > MAX_PERMUTED {
        return vec![turns.to_vec()];
    }
    let mut all = Vec::new();
    for (index, first) in turns.iter().enumerate() {
        if !turns[..index].iter().any(|earlier| earlier.copy == first.copy) {
            let rest = [&turns[..index], &turns[index + 1..]].concat();
            all.extend(orders(&rest).into_iter().map(|rest| [vec![first.clone()], rest].concat()));
        }
    }
    all
}
