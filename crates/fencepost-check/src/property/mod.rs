//! The properties that a run is judged by, with one file for each. Their names are those of the
//! literature and of scenario files.
//!
//! | name | violated if | source | module |
//! |---|---|---|---|
//! | `exclusive-grant` | the service grants the lock to two conflicting owners at once | mutual exclusion, as the service sees it | `exclusive_grant` |
//! | `exclusive-belief` | two conflicting owners think at once that they hold the lock | mutual exclusion, as owners see it | `exclusive_belief` |
//! | `exclusive-effect` | the resource accepts a write of an older tenure after an operation of a newer one | mutual exclusion, as the resource sees it | `exclusive_effect` |
//! | `fencing` | tokens of successive tenures do not strictly increase | Gray and Cheriton 1989; Kleppmann 2016 | `fencing` |
//! | `no-lost-update` | two writes start from the same version | Berenson et al. 1995, phenomenon P4 | `no_lost_update` |
//! | `capacity` | more owners think that they hold a permit than there are | k-exclusion (Fischer et al. 1979) | `capacity` |
//! | `stable-read` | data changes between two reads of a reader | Berenson et al. 1995, phenomenon P2 | `stable_read` |
//! | `complete` | a transfer is half done, or a scheduled job never runs | atomicity | `complete` |
//! | `no-skipped-job` | a job was due or claimed, and nobody did it | | `no_skipped_job` |
//! | `ownership` | a tenure is ended or extended by an operation of another one | owner checks of mutexes (POSIX error-checking mutex: EPERM) | `ownership` |
//! | `truthful` | a definite reply was not true at any instant of its call | linearizability of single replies (Herlihy and Wing 1990) | `truthful` |
//! | `progress` | a bound is missed in the calm tail | deadlock freedom, with bounds | `progress` |
//! | `available` | nobody holds or gets a lock for too long, while no fault is in force | | `available` |
//! | `keeps-serving` | nobody gets a lock for too long, while the servers that it needs work | | `keeps_serving` |
//! | `usable-lease` | too little of a lease is left when the owner gets it | | `early_loss` |
//! | `keeps-renewing` | a holder loses a lease that there was time to renew | | `early_loss` |
//! | `bounded-hold` | a grant lasts although its owner hangs | | `bounded_hold` |
//! | `lease-expires` | an unused lock stays taken far beyond its lease, with or without faults | | `lease_expires` |
//! | `deadlock-free` | owners wait for each other in a cycle for longer than a bound | wait-for graphs (Coffman et al. 1971) | `deadlock_free` |
//! | `reentrant` | a tenure ends before its owner has released it as often as it was acquired, or is kept after that | recursive mutexes (POSIX) | `reentrant` |
//! | `fair` | an owner gets the lock while another one has waited for longer | first come, first served (Lamport 1974) | `fair` |
//! | `well-behaved` | the lock's code panicked, spun, flooded or never returned | | `well_behaved` |
//!
//! Systems and workloads can add properties of their own: pass anything that implements
//! [`Property`] to [`Properties::built_in_and`].

mod available;
mod bounded_hold;
mod callers;
mod cancelled_orders;
mod capacity;
mod complete;
mod deadlock_free;
mod early_loss;
mod exclusive_belief;
mod exclusive_effect;
mod exclusive_grant;
mod fair;
mod fencing;
mod invariant;
mod keeps_serving;
mod lease_expires;
pub mod log;
mod no_lost_update;
mod no_skipped_job;
mod overlap;
mod ownership;
mod progress;
mod reentrant;
#[cfg(test)]
mod service_level_tests;
mod stable_read;
mod truthful;
mod well_behaved;

pub use available::Available;
pub use bounded_hold::BoundedHold;
pub use callers::CallerLimits;
pub use capacity::Capacity;
pub use complete::Complete;
pub use deadlock_free::DeadlockFree;
pub use early_loss::{KeepsRenewing, UsableLease};
pub use exclusive_belief::ExclusiveBelief;
pub use exclusive_effect::ExclusiveEffect;
pub use exclusive_grant::ExclusiveGrant;
pub use fair::Fair;
pub use fencing::Fencing;
pub use invariant::Invariant;
pub use keeps_serving::KeepsServing;
pub use lease_expires::LeaseExpires;
pub use no_lost_update::NoLostUpdate;
pub use no_skipped_job::NoSkippedJob;
pub use ownership::Ownership;
pub use progress::Progress;
pub use reentrant::Reentrant;
pub use stable_read::StableRead;
pub use truthful::Truthful;
pub use well_behaved::WellBehaved;

use crate::{Findings, LockState, Rules};
use fencepost_model::{ClientEvent, EndOfRun, Event, EventKind, Instant, Roster};

/// A rule that no run may break.
///
/// The verdict depends only on the events that the property has seen, and not on a clock, a file or
/// randomness. So a repeated run gets the same verdict. If a property panics, its verdict is
/// *unclear*, and the others go on.
///
/// ```
/// use fencepost_check::{Findings, Judge, LockState, Properties, Property, Rules};
/// use fencepost_model::{Roster, EndOfRun, Event, Instant, Verdict};
///
/// struct NothingHappens;
///
/// impl Property for NothingHappens {
///     fn name(&self) -> &'static str {
///         "nothing-happens"
///     }
///     fn observe(&mut self, event: &Event, _: &LockState, _: &mut Findings) {
///         panic!("something happened: {event:?}");
///     }
/// }
///
/// let properties = Properties::built_in_and(vec![Box::new(NothingHappens)]);
/// let judge = Judge::with(Roster::default().into(), Rules::default(), properties);
/// let judgement = judge.finish(EndOfRun::Complete, Instant::START);
/// assert_eq!(judgement.of("nothing-happens"), Some(&Verdict::Holds));
/// ```
pub trait Property {
    /// The property's name in scenario files and reports, such as `exclusive-grant`.
    fn name(&self) -> &'static str;

    /// Whether the property applies to this system. If not, its verdict is *not offered*.
    fn offered(&self, _rules: &Rules, _roster: &Roster) -> bool {
        true
    }

    /// Whether the property turned out to apply to this run. Like [`offered`](Property::offered), but called
    /// after the run.
    fn applied(&self) -> bool {
        true
    }

    /// Whether the property needs events of this source. Most events matter to few properties.
    fn subscribes_to(&self, _source: EventSource, _roster: &Roster) -> bool {
        true
    }

    /// Whether a subscriber of [`EventSource::Store`] also needs the `Row` and `Answered` events of each request.
    /// They are about half of all events.
    fn reads_requests(&self) -> bool {
        true
    }

    /// Checks one event, which has already been applied to `state`.
    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings);

    /// Reports violations that can only be detected at the end of the run.
    fn finish(&mut self, _end: &RunEnd, _state: &LockState, _findings: &mut Findings) {}
}

/// The part of the simulation that an event comes from. A property subscribes only to the sources it needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventSource {
    /// An owner's call of the lock begins or returns.
    Call,
    /// All other events of an owner, such as a change in whether it thinks it holds the lock.
    Owner,
    /// Low-level changes in a server's data. Their effects on locks are reported separately, as `Tenure`
    /// events.
    Store,
    /// Changes in what the service has granted, including leases that run out.
    Tenure,
    Resource,
    /// The simulated machines, clocks and faults.
    World,
}

impl EventSource {
    /// The source of an event; `None` for trace events, which properties never see.
    pub const fn of(event: &EventKind) -> Option<EventSource> {
        match event {
            EventKind::Client(ClientEvent::Invoked { .. } | ClientEvent::Returned { .. }) => {
                Some(EventSource::Call)
            }
            EventKind::Client(_) => Some(EventSource::Owner),
            EventKind::Store(_) => Some(EventSource::Store),
            EventKind::Tenure(_) => Some(EventSource::Tenure),
            EventKind::Resource(_) => Some(EventSource::Resource),
            EventKind::World(_) => Some(EventSource::World),
            EventKind::Trace(_) => None,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RunEnd {
    pub how: EndOfRun,
    pub at: Instant,
}

/// The properties that a [`Judge`](crate::Judge) checks.
pub struct Properties {
    built_in: Option<BuiltIn>,
    others: Vec<Box<dyn Property>>,
}

impl Properties {
    /// Returns all built-in properties, followed by `others`.
    pub fn built_in_and(others: Vec<Box<dyn Property>>) -> Properties {
        Properties { built_in: Some(BuiltIn::default()), others }
    }
}

impl From<Vec<Box<dyn Property>>> for Properties {
    fn from(others: Vec<Box<dyn Property>>) -> Properties {
        Properties { built_in: None, others }
    }
}

macro_rules! built_in {
    ($($field:ident: $property:ty,)*) => {
        /// The checkers of the built-in properties. They are struct fields rather than trait objects, so that
        /// calls to them can be inlined.
        #[derive(Default)]
        struct BuiltIn {
            $($field: $property,)*
        }

        impl Properties {
            /// Returns the built-in properties as trait objects.
            #[doc(hidden)]
            pub fn built_in_boxed() -> Vec<Box<dyn Property>> {
                vec![$(Box::new(<$property>::default()),)*]
            }

            /// Calls `visit` with each property and its index.
            #[inline(always)]
            pub(crate) fn for_each(&mut self, mut visit: impl FnMut(usize, &mut dyn Property)) {
                let mut index = 0;
                if let Some(built_in) = &mut self.built_in {
                    $(visit(index, &mut built_in.$field);
                    index += 1;)*
                }
                for (index, property) in (index..).zip(&mut self.others) {
                    visit(index, &mut **property);
                }
            }
        }
    };
}

// Keep the order of `property_name::PROPERTIES`, because reports list the verdicts in this order.
built_in! {
    exclusive_grant: ExclusiveGrant,
    exclusive_belief: ExclusiveBelief,
    exclusive_effect: ExclusiveEffect,
    fencing: Fencing,
    no_lost_update: NoLostUpdate,
    capacity: Capacity,
    stable_read: StableRead,
    complete: Complete,
    no_skipped_job: NoSkippedJob,
    ownership: Ownership,
    truthful: Truthful,
    progress: Progress,
    available: Available,
    keeps_serving: KeepsServing,
    usable_lease: UsableLease,
    keeps_renewing: KeepsRenewing,
    bounded_hold: BoundedHold,
    lease_expires: LeaseExpires,
    deadlock_free: DeadlockFree,
    reentrant: Reentrant,
    fair: Fair,
    well_behaved: WellBehaved,
}
