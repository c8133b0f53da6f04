//! The numbers of a user's job, which `compare` and `verify` take in place of a file.

mod scenarios;

pub use scenarios::{JobScenario, WORK_ALONE};

use fencepost_check::Rules;
use fencepost_model::Span;
use fencepost_model::number_text::counted;
use fencepost_scenario::{Adjustment, Variant, Vocabulary};
use fencepost_sweep::selection::named_locks;
use fencepost_sweep::{Catalogue, Refused, ScenarioIndex};

/// Each number is `None` unless the user has given it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Job {
    pub lease: Option<Span>,
    /// The longest work under the lock.
    pub work: Option<Span>,
    /// The time between two renewals in the background.
    pub renew: Option<Span>,
    pub servers: Option<u64>,
    /// The longest time that a message travels one way.
    pub latency: Option<Span>,
    /// The time after which a holder gives up a write to the data.
    pub write_timeout: Option<Span>,
}

/// A value to give to each lock.
struct Request {
    /// The option with its value, as the user has typed it.
    typed: String,
    wanted: Adjustment,
    /// Two ordinary values. A lock that takes both has a setting for this.
    usual: [Adjustment; 2],
    /// Describes what a lock has instead.
    present: fn(&Variant) -> String,
}

impl Job {
    /// Finds the named locks, and gives them these numbers. A lock that is named by itself is followed by its fenced twin.
    /// Also returns the notes of [`apply_to`](Job::apply_to).
    pub fn locks(
        &self,
        catalogue: &Catalogue,
        index: &ScenarioIndex,
        names: &[&str],
    ) -> Result<(Vec<Variant>, Vec<String>), Refused> {
        let (vocabulary, mut named, mut has_twin) = (catalogue.vocabulary(), Vec::new(), Vec::new());
        for name in names {
            named.extend(
                named_locks::resolve(catalogue, index, name)?.variants().map(|(_, variant)| variant.clone()),
            );
            has_twin.resize(named.len(), named_locks::variant_named(catalogue, name).is_some());
        }
        let notes = self.apply_to(&mut named, &vocabulary)?.into_iter().map(|(_, note)| note).collect();
        let twins = named
            .iter()
            .zip(has_twin)
            .map(|(lock, has)| [Some(lock.clone()), lock.fenced(&vocabulary).filter(|_| has)]);
        let mut locks: Vec<Variant> = Vec::new();
        for lock in twins.flatten().flatten() {
            match locks.iter().find(|known| known.name == lock.name) {
                None => locks.push(lock),
                Some(known) if known.to_table(&vocabulary) == lock.to_table(&vocabulary) => {}
                Some(_) => {
                    return Err(Refused::bad(
                        format!("two different locks are called `{}`", lock.name),
                        "rename the variant in its file",
                    ));
                }
            }
        }
        Ok((locks, notes))
    }

    /// Gives each lock the lease, the renewal and the servers. Returns a note for each lock that has no such setting, with
    /// the index of that lock. Fails if a value is out of a lock's range, or if no lock takes it.
    pub fn apply_to(
        &self,
        locks: &mut [Variant],
        vocabulary: &Vocabulary,
    ) -> Result<Vec<(usize, String)>, Refused> {
        let mut notes = Vec::new();
        for Request { typed, wanted, usual, present } in self.requests() {
            let noted = notes.len();
            for (index, lock) in locks.iter_mut().enumerate() {
                if let Some(adjusted) = lock.adjusted(wanted, vocabulary) {
                    *lock = adjusted;
                    continue;
                }
                let refusal = format!("`{}` cannot take `{typed}`", lock.name);
                if usual.iter().all(|value| lock.adjusted(*value, vocabulary).is_some()) {
                    let name = lock.preset.as_ref().map_or(lock.descriptor.name, |chosen| chosen.preset.name);
                    let help = format!("choose another value; `fencepost explain {name}` shows its settings");
                    return Err(Refused::bad(refusal, help));
                }
                notes.push((index, format!("{refusal}: it {}", present(lock))));
            }
            if let Some((_, note)) = notes.get(noted).filter(|_| notes.len() - noted == locks.len()) {
                return Err(Refused::bad(note, "leave that option out, or name another lock"));
            }
        }
        Ok(notes)
    }

    fn requests(&self) -> impl Iterator<Item = Request> {
        let lease = self.lease.map(|lease| Request {
            typed: format!("--lease {lease}"),
            wanted: Adjustment::Lease(lease),
            usual: [20, 30].map(Span::from_secs).map(Adjustment::Lease),
            present: |lock| {
                lock.lease().map_or("has no lease".to_owned(), |it| format!("keeps its lease of {it}"))
            },
        });
        let renewal = self.renew.map(|interval| Request {
            typed: format!("--renew {interval}"),
            wanted: Adjustment::Renewal(interval),
            usual: [1, 2].map(Span::from_secs).map(Adjustment::Renewal),
            present: |lock| {
                lock.renewal().map_or("has no such setting".to_owned(), |it| format!("renews every {it}"))
            },
        });
        let servers = self.servers.map(|count| Request {
            typed: format!("--servers {count}"),
            wanted: Adjustment::Servers(count),
            usual: [3, 5].map(Adjustment::Servers),
            present: |lock| format!("has {}", counted(lock.server_count(), "server")),
        });
        [lease, renewal, servers].into_iter().flatten()
    }

    /// Describes each way in which these numbers and the lock's settings fail without any fault, and its cure.
    pub fn contradictions(&self, catalogue: &Catalogue, lock: &Variant) -> Vec<String> {
        self.early_expiry(lock).into_iter().chain(self.late_answers(catalogue, lock)).collect()
    }

    /// The lease has to last until the next renewal, or else until the work is done.
    fn early_expiry(&self, lock: &Variant) -> Option<String> {
        let (level, lease) = (lock.features().service_level?, lock.lease()?);
        let outlasts = |time: Span| time >= level.lease;
        let ends = |time| match time >= lease {
            true => format!("the lease of {lease}"),
            false => format!("the usable {} of the lease", level.lease),
        };
        match (lock.renewal(), self.work) {
            _ if level.lease == Span::ZERO => Some(format!("nothing of the lease of {lease} is usable: lower the reserve")),
            (Some(interval), _) if outlasts(interval) => Some(format!(
                "a renewal every {interval} comes too late for {}: renew about three times in each lease",
                ends(interval)
            )),
            (Some(_), Some(work)) => level.max_hold.filter(|most| outlasts(work.saturating_sub(*most))).map(|most| {
                format!("work of {work} outlasts the lease, because renewal stops after {most}: raise that limit")
            }),
            (None, Some(work)) if outlasts(work) => {
                Some(format!("work of {work} outlasts {}: take a longer lease, or renew it", ends(work)))
            }
            _ => None,
        }
    }

    fn late_answers(&self, catalogue: &Catalogue, lock: &Variant) -> Option<String> {
        let round_trip = self.latency?.saturating_mul(2);
        let plan = named_locks::alone(catalogue, lock).ok()?.plan(&lock.name, 0);
        let limit = Rules::of(&lock.descriptor, &plan).request_timeout();
        (Span::ZERO < limit && limit < round_trip).then(|| {
            format!(
                "a round trip of {round_trip} outlasts the lock's time-out of {limit}: raise that in a file"
            )
        })
    }
}
