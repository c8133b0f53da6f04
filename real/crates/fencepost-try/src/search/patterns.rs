//! Chooses the orders and faults to try, from the runs without overlap.

use crate::fault::{FaultType, InjectedFault, OUTAGE};
use crate::history::baseline::Baseline;
use crate::history::items::{changed_item, named_items};
use crate::history::locks::{self, LockChange, LockKind};
use crate::history::{History, sections, stores};
use crate::judge::lock::is_renewal;
use crate::record::{Origin, RunRecord, Step};
use crate::schedule::{Moment, Overlap, Place, Schedule, Variant};
use crate::testbed::Subject;
use fencepost_findings::facts::ItemKind;
use fencepost_model::{Instant, Span};
use fencepost_wire::{Fact, StatementKind};
use std::collections::{BTreeMap, BTreeSet};

/// Longer waits are skipped by setting the clocks, because idle servers and services cost time too.
pub(super) const LONGEST_WAIT: Span = Span::from_secs(60);
/// Of the repeats of a statement in a loop, this many and the last are places.
pub const MAX_REPEATS: u32 = 8;
/// The most orders that are all tried, even if some are equivalent.
const FEW_ORDERS: usize = 24;

/// A statement of a copy that works alone.
struct Site<'a> {
    copy: usize,
    step: &'a Step,
    previous: Option<&'a Step>,
    is_effect: bool,
    is_first_effect: bool,
    /// Whether the statement takes or releases a lock that is not on a row.
    changes_lock: bool,
    is_grant: bool,
    /// Whether the statement is the first renewal of a lease that would end before the last effect.
    is_needed_renewal: bool,
    /// Whether the statement renews a lease, and an effect is still to come.
    is_renewal: bool,
    /// The time from the first renewal of a lock in a table to the last effect elsewhere; `None` for other statements.
    work_after_renewal: Option<Span>,
    /// Whether the statement before this one was an effect or took a lock.
    follows_change: bool,
    /// Whether an effect may depend on the statement's answer. A run of a job costs a start, so there it has to be about
    /// data that the job changes.
    may_decide: bool,
    is_last: bool,
    /// Whether the next statement comes in the same message.
    goes_on: bool,
    holds_lock: bool,
    /// Whether the copy holds a lock of the database on another connection, which is idle now.
    has_idle_lock: bool,
    /// The time that is left of each lease, rounded to milliseconds.
    leases: BTreeSet<Span>,
    /// Whether the statement lies between a write to a table and a later effect, so a lease may be running.
    may_hold_lease: bool,
    /// Whether the line of `--inside` is still to come, and whether this statement is the last before it.
    is_before_section: bool,
    enters_section: bool,
    is_in_section: bool,
}

impl Site<'_> {
    fn overlap(&self, moment: Moment, fault: Option<InjectedFault>, variant: Variant) -> Schedule {
        overlap(self.copy, self.step, moment, fault, variant)
    }

    fn is_write(&self) -> bool {
        self.step.statement.kind != StatementKind::Read
    }
}

pub(crate) fn place(copy: usize, step: &Step, moment: Moment) -> Place {
    Place { copy, name: step.statement.name.clone(), count: step.count, moment }
}

fn overlap(
    copy: usize,
    step: &Step,
    moment: Moment,
    fault: Option<InjectedFault>,
    variant: Variant,
) -> Schedule {
    let (place, arrival) = (place(copy, step, moment), step.sent.since(Instant::START));
    Schedule::Overlap(Overlap { place, arrival, fault, variant })
}

/// The statements of each copy that differs from all earlier ones.
fn sites<'a>(subject: &Subject, baseline: &'a Baseline<'_>) -> Vec<Site<'a>> {
    let mut sites = Vec::new();
    for copy in
        (0..subject.work.len()).filter(|copy| !(0..*copy).any(|other| subject.are_alike(other, *copy)))
    {
        let Some(run) = baseline.led_by(copy).next() else { continue };
        let is_in = |run: &History<'_>, step: &Step, count| {
            run.steps(0).any(|(_, it)| it.statement.name == step.statement.name && it.count == count)
        };
        let is_place = |step: &Step| {
            (step.count <= MAX_REPEATS || !is_in(run, step, step.count + 1))
                && !stores::is_handshake(run, step)
                && !matches!(step.origin, Origin::Poll(_))
                && baseline.led_by(copy).all(|repeat| is_in(repeat, step, step.count))
        };
        let effects: Vec<_> = run.effects_of(0).collect();
        // A job that has no effect left, such as one that reloads a cache, cannot change the outcome.
        let is_job = |index: usize| run.events[index].step().is_some_and(|it| it.origin == Origin::Job);
        let is_idle =
            |index: usize| is_job(index) && !effects.iter().any(|it| it.index >= index && is_job(it.index));
        let events: Vec<_> = run.locks_of(0).filter(|it| it.kind != LockKind::Row).collect();
        let steps: Vec<(usize, &Step)> = run
            .steps(0)
            .filter(|(index, step)| is_place(step) && !(step.only_reads() && is_idle(*index)))
            .collect();
        let entry = sections::entry(run.events, 0).filter(|_| sections::has_exit(run.events));
        let is_effect = |index: usize| effects.iter().any(|effect| effect.index == index);
        let is_grant = |index: usize| events.iter().any(|event| event.index == index && event.is_grant());
        let commits =
            |index: usize| run.events[index].step().is_some_and(|step| step.facts.contains(&Fact::Committed));
        let renewals: Vec<usize> =
            events.iter().filter(|it| is_renewal(run, it)).map(|event| event.index).collect();
        let last_effect = effects.last().map(|effect| run.events[effect.index].at);
        let last_work = effects
            .iter()
            .rfind(|effect| effect.items.iter().all(|it| !baseline.roles.tables.contains(&it.name)));
        for (position, (index, step)) in steps.iter().copied().enumerate() {
            let previous = position.checked_sub(1).map(|previous| steps[previous]);
            let held = locks::held(events.iter().copied().filter(|event| event.index < index));
            let left = |expires: Instant| Span::from_millis(expires.since(step.sent).as_millis() + 1);
            let rest = steps[position + 1..].iter().take_while(|(_, next)| next.statement.continues);
            let leads_to_effect = rest.clone().any(|(index, _)| is_effect(*index));
            sites.push(Site {
                copy,
                step,
                previous: previous.map(|(_, step)| step),
                is_effect: is_effect(index) || leads_to_effect,
                is_first_effect: effects.first().is_some_and(|effect| effect.index == index),
                changes_lock: events
                    .iter()
                    .any(|event| event.index == index && event.change != LockChange::Refused),
                is_grant: is_grant(index),
                is_needed_renewal: renewals.first() == Some(&index)
                    && held.iter().any(|lock| lock.expires().is_some_and(|end| Some(end) < last_effect)),
                is_renewal: renewals.contains(&index) && effects.iter().any(|effect| effect.index > index),
                work_after_renewal: last_work
                    .filter(|it| renewals.first() == Some(&index) && step.keys.is_empty() && it.index > index)
                    .map(|it| run.events[it.index].at.since(step.sent)),
                follows_change: previous.is_some_and(|(index, _)| is_effect(index) || is_grant(index)),
                may_decide: step.count == 1
                    && effects.iter().any(|it| {
                        let named = named_items(step);
                        it.index > index
                            && !named.is_empty()
                            && (subject.is_service() || !it.items.is_disjoint(&named))
                    }),
                is_before_section: entry > Some(index),
                enters_section: entry > Some(index)
                    && steps.get(position + 1).is_none_or(|next| Some(next.0) > entry),
                is_in_section: sections::is_inside(run.events, index),
                is_last: position + 1 == steps.len(),
                goes_on: rest.count() > 0,
                holds_lock: !held.is_empty(),
                has_idle_lock: held.iter().any(|lock| {
                    lock.kind == LockKind::Named
                        && run.events[lock.index].step().is_some_and(|it| it.connection != step.connection)
                }),
                leases: held.iter().filter_map(|lock| lock.expires()).map(left).collect(),
                may_hold_lease: effects.iter().any(|it| it.index < index && commits(it.index))
                    && effects.iter().any(|effect| effect.index >= index),
            });
        }
    }
    sites
}

/// The schedules without a fault and with one hold: writes first, in the order of the program.
pub(super) fn orders(subject: &Subject, baseline: &Baseline<'_>) -> Vec<Schedule> {
    let mut sites = sites(subject, baseline);
    sites.sort_by_key(|site| !site.is_write());
    let before = sites.iter().map(|site| site.overlap(Moment::Before, None, Variant::Plain));
    let inside = sites.iter().filter(|site| site.step.can_hold_commit);
    let inside = inside.map(|site| site.overlap(Moment::Inside, None, Variant::Plain));
    // The others stay in the critical section, so that the held copy can join them.
    let crowded = sites.iter().filter(|site| site.is_before_section);
    let crowded = crowded.map(|site| site.overlap(Moment::Before, None, Variant::TakenOver));
    [Schedule::Together].into_iter().chain(before).chain(inside).chain(crowded).collect()
}

/// The same orders with all requests in one process; empty unless the copies are one service.
pub(super) fn in_one_process(subject: &Subject, orders: &[Schedule]) -> Vec<Schedule> {
    let copies = &subject.setup.copies;
    let can_share =
        subject.is_service() && subject.prelude.is_none() && copies.iter().all(|it| *it == copies[0]);
    let plain =
        orders.iter().filter_map(Schedule::overlap).filter(|it| can_share && it.variant == Variant::Plain);
    let mut plain = Vec::from_iter(plain.filter(|it| it.place.moment == Moment::Before));
    plain.sort_by_key(|it| (it.place.copy, it.arrival));
    plain
        .into_iter()
        .map(|it| Schedule::Overlap(Overlap { variant: Variant::OneProcess, ..it.clone() }))
        .collect()
}

/// Drops two kinds of holds at data that no other copy changes. One before a read is equivalent to the hold before the
/// next statement, and one inside a write to the hold before it. Short searches keep them, unless `is_brief`.
pub fn drop_equivalent(orders: &mut Vec<Schedule>, baseline: &Baseline<'_>, is_brief: bool) {
    let steps = |is_wanted: &dyn Fn(usize) -> bool| {
        let all = baseline
            .usual
            .iter()
            .flat_map(|run| run.all_steps().map(move |(index, step)| (run, index, step)));
        Vec::from_iter(
            all.filter(|(run, index, _)| is_wanted(run.attempts[run.events[*index].attempt].copy))
                .map(|it| it.2),
        )
    };
    if orders.len() <= FEW_ORDERS && !is_brief || steps(&|_| true).iter().any(|it| it.statement.defines) {
        return;
    }
    // Triggers and cascades change tables that no statement names.
    let mut unnamed =
        BTreeSet::from_iter(baseline.usual.iter().flat_map(|run| run.changes).map(changed_item));
    let changed_by = |steps: Vec<&Step>| {
        BTreeSet::from_iter(steps.into_iter().filter(|it| !it.only_reads()).flat_map(named_items))
    };
    unnamed = &unnamed - &changed_by(steps(&|_| true));
    orders.retain(|schedule| {
        let Some(Overlap { place: held, variant: Variant::Plain, .. }) = schedule.overlap() else {
            return true;
        };
        let changed = &changed_by(steps(&|copy| copy != held.copy)) | &unnamed;
        let mut own = steps(&|copy| copy == held.copy)
            .into_iter()
            .filter(|it| place(held.copy, it, held.moment) == *held);
        own.any(|step| {
            let items = named_items(step);
            step.statement.kind != StatementKind::Read && held.moment != Moment::Inside
                || step.server.is_none()
                || step.facts.contains(&Fact::TookSnapshot)
                || items.is_empty()
                || !items.is_disjoint(&changed)
        })
    });
}

/// The schedules with a fault, the likeliest kinds first, and in turns between kinds and copies.
pub(super) fn faults(
    subject: &Subject,
    baseline: &Baseline<'_>,
    table_lease: Span,
    kinds: &[FaultType],
) -> Vec<Schedule> {
    let sites = sites(subject, baseline);
    let mut all: Vec<Schedule> =
        sites.iter().flat_map(|site| faults_at(site, baseline, table_lease)).collect();
    // Other copies can get between the statements of one message, but no fault can.
    let mut inside = BTreeSet::new();
    for site in &sites {
        inside.extend(site.step.statement.continues.then(|| place(site.copy, site.step, Moment::Before)));
        inside.extend(site.goes_on.then(|| place(site.copy, site.step, Moment::After)));
    }
    all.retain(|schedule| schedule.overlap().is_none_or(|it| !inside.contains(&it.place)));
    all.retain(|schedule| schedule.fault().is_some_and(|fault| kinds.contains(&fault.kind())));
    let (mut seen, mut turns) = (BTreeSet::new(), BTreeMap::new());
    all.retain(|schedule| seen.insert(schedule.to_string()));
    all.sort_by_cached_key(|schedule| {
        let (overlap, kind) = (schedule.overlap(), schedule.fault().map(|fault| fault.kind()));
        let turn = turns.entry((kind, overlap.map(|it| it.place.copy))).or_insert(0);
        *turn += 1;
        (need(schedule), *turn, kind)
    });
    all
}

fn faults_at(site: &Site<'_>, baseline: &Baseline<'_>, table_lease: Span) -> Vec<Schedule> {
    use InjectedFault::{
        Cut, Error, Failover, Kill, Pause, Refuse, Restart, SetClock, SetStoreClock, Silence, SlowWork,
        Terminate,
    };
    use Moment::{After, Before};
    let mut all = Vec::new();
    for lease in site.leases.iter().copied() {
        // Without a pause, the lease of a copy that renews it does not end, so that time cannot be skipped.
        let previous = site.previous.filter(|_| lease <= LONGEST_WAIT && site.is_effect);
        for (fault, variant) in [
            (SlowWork(lease), Variant::TakenOver),
            (SlowWork(lease), Variant::Plain),
            (Silence(lease), Variant::Plain),
        ] {
            all.extend(previous.map(|previous| overlap(site.copy, previous, After, Some(fault), variant)));
        }
        all.extend(site.is_write().then(|| site.overlap(Before, Some(Pause(lease)), Variant::TakenOver)));
        all.push(site.overlap(Before, Some(Pause(lease)), Variant::Plain));
    }
    all.extend(
        (site.has_idle_lock && site.is_effect).then(|| site.overlap(Before, Some(Cut), Variant::Idle)),
    );
    let lease = site.leases.last().copied();
    for (moment, is_useful) in [(After, site.enters_section), (Before, site.is_in_section)] {
        let variants =
            [Variant::Plain, Variant::TakenOver].into_iter().filter(|_| is_useful && lease.is_none());
        all.extend(variants.map(|variant| site.overlap(moment, Some(Pause(table_lease)), variant)));
    }
    for (fault, is_useful) in [(Error, site.is_renewal), (Cut, site.is_needed_renewal)] {
        // The end of a lease in a table cannot be seen, so the next copy begins shortly before the end of the work.
        let lease = lease.filter(|_| is_useful).or(site.work_after_renewal.map(|rest| Span(rest.0 / 10 * 9)));
        all.extend(lease.map(|lease| site.overlap(Before, Some(fault), Variant::AfterLease(lease))));
    }
    let step = Span::from_secs(lease.unwrap_or(table_lease).as_millis().div_ceil(1000) + 1).0 as i64;
    let is_message = stores::is_message(site.step);
    let is_change =
        site.is_effect || site.enters_section || site.changes_lock || is_message && site.is_write();
    // For a protocol that is not known, an error would only be another broken connection.
    let has_errors = !matches!(site.step.facts[..], [Fact::Sent { status: None, .. }]);
    let is_locked_effect = site.is_effect && site.holds_lock;
    let holds_key = site.is_effect && lease.is_some();
    let planned = [
        (Before, Pause(table_lease), site.may_hold_lease && site.is_write() && lease.is_none()),
        // An error cannot undo a lock of the database, so the program would be told something untrue.
        (
            Before,
            Error,
            (site.is_write() || site.follows_change || site.may_decide)
                && site.step.statement.kind != StatementKind::Lock
                && has_errors,
        ),
        (Before, Terminate, site.is_effect),
        (After, Kill, is_change && !site.is_last),
        (Before, Cut, is_change || site.follows_change),
        (After, Cut, is_change),
        (Before, Restart { keeps_data: true }, site.is_first_effect),
        (Before, Refuse(OUTAGE), site.is_first_effect),
        (Before, Restart { keeps_data: false }, holds_key && !keeps_data_in_redis(baseline)),
        (Before, SetStoreClock(step), holds_key),
        (Before, SetClock(step), is_locked_effect),
        (Before, Failover, site.is_grant && !site.step.keys.is_empty()),
    ];
    let planned = planned.into_iter().filter(|(.., is_useful)| *is_useful);
    all.extend(planned.map(|(moment, fault, _)| site.overlap(moment, Some(fault), Variant::Plain)));
    // A queue repeats a job that has failed much later than a run ends.
    all.retain(|it| site.step.origin.is_request() || matches!(it.fault(), Some(Pause(_))));
    all
}

/// Whether the program has data in Redis, which no lock could protect from a server that loses them. Keys with an
/// expiry are such data if the program has no others.
pub fn keeps_data_in_redis(baseline: &Baseline<'_>) -> bool {
    let mut keys = baseline.usual.iter().flat_map(History::all_steps).flat_map(|(_, step)| &step.keys);
    let mut items =
        baseline.usual.iter().flat_map(|run| &run.effects).flat_map(|effect| &effect.items).peekable();
    keys.any(|key| {
        !baseline.roles.is_lock_key(&key.name) && key.after.as_ref().is_some_and(|it| it.expires.is_none())
    }) || items.peek().is_some() && items.all(|item| item.kind == ItemKind::Keys)
}

/// The names of the statements that are no places, because not every usual run sends them.
pub fn passed_over(baseline: &Baseline<'_>) -> BTreeSet<String> {
    let names = |run: &History<'_>| {
        run.steps(0).map(|(_, step)| step.statement.name.clone()).collect::<BTreeSet<_>>()
    };
    let repeats = |run: &History<'_>| baseline.led_by(run.attempts[0].copy);
    baseline.usual.iter().flat_map(|run| repeats(run).flat_map(|other| &names(run) - &names(other))).collect()
}

/// Translates a name for `--replay` from a release in which a message with several statements was one place.
pub fn current_name<'a>(name: &str, runs: impl Iterator<Item = &'a RunRecord>) -> String {
    let mut name = name.to_owned();
    for (run, attempt) in runs.flat_map(|run| (0..run.attempts.len()).map(move |attempt| (run, attempt))) {
        let (copy, steps) =
            (run.attempts[attempt].copy, Vec::from_iter(run.steps(attempt).map(|(_, step)| step)));
        let mut counts = BTreeMap::new();
        for message in steps.chunk_by(|_, next| next.statement.continues).filter(|it| it.len() > 1) {
            let (mut names, last) =
                (Vec::from_iter(message.iter().map(|it| &*it.statement.name)), message[message.len() - 1]);
            names.dedup();
            // The last statement may be a commit that the program has not sent itself.
            for joined in [&names[..], &names[..names.len() - 1]].map(|names| names.join("; ")) {
                let count = *counts.entry(joined.clone()).and_modify(|count| *count += 1).or_insert(1);
                let moments = [
                    (Moment::Before, message[0], Moment::Before),
                    (Moment::Inside, last, Moment::Before),
                    (Moment::After, last, Moment::After),
                ];
                for (moment, step, now) in moments.into_iter().filter(|_| joined.contains("; ")) {
                    let former = Place { copy, name: joined.clone(), count, moment };
                    name = name.replace(&former.to_string(), &place(copy, step, now).to_string());
                }
            }
        }
    }
    name
}

/// The bad luck that a schedule needs, the least first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Need {
    Nothing,
    Order,
    /// Slow work, an error or SIGTERM.
    Hiccup,
    /// A pause past the lease, a kill or a broken connection.
    Fault,
    /// The loss of a server, or a wrong clock.
    Outage,
}

pub fn need(schedule: &Schedule) -> Need {
    match schedule.fault().map(|fault| fault.kind()) {
        None if schedule.overlap().is_none() => Need::Nothing,
        None => Need::Order,
        Some(FaultType::SlowWork | FaultType::Error | FaultType::Terminate) => Need::Hiccup,
        Some(FaultType::Pause | FaultType::Kill | FaultType::Cut | FaultType::Silence) => Need::Fault,
        Some(FaultType::Restart | FaultType::Refuse | FaultType::Clock | FaultType::Failover) => Need::Outage,
    }
}
