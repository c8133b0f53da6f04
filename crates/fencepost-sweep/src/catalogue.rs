//! The catalogue of locks, workloads, presets and scenarios that the binary knows.

use crate::{PlanMonitor, Refused};
use fencepost_lock::Workload;
use fencepost_model::{Descriptor, Preset, WorkloadSpec, lock_name, property_name};
use fencepost_scenario::{Cure, LockList, Scenario, Vocabulary};
use fencepost_sim::{Halted, SimEnv, SimSystem};
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::Path;
use std::sync::Arc;

/// The locks, workloads and presets that scenarios may name, and the built-in scenarios. Each list
/// keeps the order in which its entries were added.
///
/// Add a lock of your own like this:
///
/// ```no_run
/// # use fencepost_sweep::Catalogue;
/// # use fencepost_sim::SimSystem;
/// fn with_mine(shipped: Catalogue, mine: impl SimSystem + 'static) -> Catalogue {
///     shipped.with("mine", mine)
/// }
/// ```
///
/// Locks added after [`mark_as_shipped`](Catalogue::mark_as_shipped) are external: every scenario can run with them,
/// although no file names them.
#[derive(Clone, Default)]
pub struct Catalogue {
    systems: Vec<NamedSystem>,
    /// The number of built-in locks. Entries after them were added by the user.
    shipped: usize,
    /// The number of scenarios that ship. Entries after them were added by the user.
    shipped_scenarios: usize,
    workloads: Vec<Arc<dyn Workload<SimEnv>>>,
    presets: Vec<Preset>,
    lock_lists: Vec<LockList>,
    scenarios: Vec<EmbeddedScenario>,
    /// The file names of the scenarios, which must be unique.
    scenario_names: BTreeSet<&'static OsStr>,
    plan_monitor: Option<Arc<PlanMonitor>>,
    /// The paths by which the user has named real systems, each with the system's name.
    system_files: Vec<(String, &'static str)>,
}

#[derive(Clone)]
struct NamedSystem {
    name: &'static str,
    system: Arc<dyn SimSystem>,
}

/// The folder of scenarios that compare all locks.
pub const COMPARISON: &str = "comparison";
/// The folder of scenarios that compare the Redis, Redlock, quorum and Raft locks.
pub const FOUR_LOCKS: &str = "four-locks";
/// The folder of scenarios whose faults go beyond what locks tolerate, in search of broken promises.
pub(crate) const HUNT: &str = "hunt";
/// The folder of scenarios that show locking patterns and application workloads. They run along with the lock
/// comparison.
pub(crate) const PATTERNS: &str = "patterns";

/// A scenario that is compiled into the binary, so that it runs without a checkout.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EmbeddedScenario {
    /// Path relative to the scenario folder, such as `classics/pause-past-lease.toml`.
    pub path: &'static str,
    pub text: &'static str,
}

impl Catalogue {
    pub fn new() -> Catalogue {
        Catalogue::default()
    }

    /// Adds a lock under `name`. The name may differ from the one in the lock's descriptor, so the same lock
    /// can be added twice.
    ///
    /// Panics if the name is taken.
    pub fn with(mut self, name: &str, system: impl SimSystem + 'static) -> Catalogue {
        assert!(self.systems.iter().all(|entry| entry.name != name), "two locks are called `{name}`");
        let own = system.descriptor().name;
        // Leak the name to make it `'static`. This is harmless: a process builds one catalogue with few
        // names.
        let name = if own == name { own } else { Box::leak(name.to_owned().into_boxed_str()) };
        self.systems.push(NamedSystem { name, system: Arc::new(system) });
        self
    }

    /// Marks the locks added so far as shipped. Locks that are added later are external.
    ///
    /// In the folder [`COMPARISON`], every scenario runs each external lock as an additional variant. It must
    /// keep its own claims; beyond them, it may violate whatever the file allows any defect-free variant to
    /// violate. Other scenarios run an external lock only on request. `SCENARIO/LOCK` expects every property
    /// to hold, and in the folder `hunt` only the lock's claims. `SCENARIO/LOCK-as-VARIANT` copies the settings, the gate and the allowed violations of that
    /// variant.
    #[must_use]
    pub fn mark_as_shipped(mut self) -> Catalogue {
        self.shipped = self.systems.len();
        self.shipped_scenarios = self.scenarios.len();
        self
    }

    /// Adds a real system, which the `paths` of its file name too. Unlike an external lock, it runs only where it is
    /// named.
    #[doc(hidden)]
    pub fn with_real_system(mut self, system: impl SimSystem + 'static, paths: &[String]) -> Catalogue {
        let name = system.descriptor().name;
        self.system_files.extend(paths.iter().map(|path| (path.clone(), name)));
        self.with(name, system)
    }

    /// Makes every run of this lock unclear, without running its code.
    #[doc(hidden)]
    pub fn halt(&mut self, lock: &str) {
        for entry in self.systems.iter_mut().filter(|entry| entry.name == lock) {
            entry.system = Arc::new(Halted(entry.system.clone()));
        }
    }

    #[doc(hidden)]
    pub fn is_real(&self, name: &str) -> bool {
        self.system(name).is_some_and(|system| system.kind().is_real())
    }

    /// Whether the lock is built in, that is, was added before `mark_as_shipped`.
    #[doc(hidden)]
    pub fn is_shipped(&self, name: &str) -> bool {
        self.systems.iter().take(self.shipped).any(|entry| entry.name == name)
    }

    /// Whether the scenario has the text of one that was added before `mark_as_shipped`.
    pub fn is_shipped_scenario(&self, scenario: &Scenario) -> bool {
        self.is_shipped_text(scenario.text())
    }

    pub(crate) fn is_shipped_text(&self, text: &str) -> bool {
        self.scenarios[..self.shipped_scenarios].iter().any(|shipped| shipped.text == text)
    }

    pub(crate) fn has_own_locks(&self) -> bool {
        self.systems.len() > self.shipped
    }

    /// The name under which the catalogue has a lock: `paxos` for `quorum`, unless a lock is called that.
    pub fn lock_name<'a>(&self, name: &'a str) -> &'a str {
        if let Some((_, system)) = self.system_files.iter().find(|(path, _)| path == name) {
            return system;
        }
        if self.systems.iter().any(|entry| entry.name == name) { name } else { lock_name::stored(name) }
    }

    pub fn external_locks(&self) -> impl Iterator<Item = &'static str> + '_ {
        let external_locks = if self.shipped == 0 { &[] } else { &self.systems[self.shipped..] };
        external_locks.iter().filter(|entry| !entry.system.kind().is_real()).map(|entry| entry.name)
    }

    /// Whether the lock is code of the user's that runs in the simulator.
    pub fn is_external(&self, lock: &str) -> bool {
        self.external_locks().any(|name| name == lock)
    }

    /// Adds a workload. The first one is the default for scenarios without `workload.use`.
    ///
    /// Panics if the name is taken.
    pub fn with_workload(mut self, workload: impl Workload<SimEnv> + 'static) -> Catalogue {
        let name = workload.spec().name;
        assert!(self.workload(name).is_none(), "two workloads are called `{name}`");
        self.workloads.push(Arc::new(workload));
        self
    }

    /// Adds a preset: the lock of a real library, configured by the library's own option names.
    ///
    /// Panics if the name is taken.
    pub fn with_preset(mut self, preset: Preset) -> Catalogue {
        let other = self.presets.iter().find(|other| other.name == preset.name);
        assert!(other.is_none(), "two presets are called `{}`", preset.name);
        self.presets.push(preset);
        self
    }

    /// Adds a list of variants that scenarios can share with `lock-list = "NAME"`.
    #[must_use]
    pub fn with_lock_list(mut self, list: LockList) -> Catalogue {
        self.lock_lists.push(list);
        self
    }

    /// Adds a built-in scenario. `path` is relative to the scenario folder, such as
    /// `classics/pause-past-lease.toml`; `text` is the content of the file.
    ///
    /// Panics if a scenario of any folder has the same file name, which identifies it.
    pub fn with_scenario(mut self, path: &'static str, text: &'static str) -> Catalogue {
        let is_new = Path::new(path).file_stem().is_some_and(|name| self.scenario_names.insert(name));
        assert!(is_new, "`{path}` has no name, or that of another scenario");
        self.scenarios.push(EmbeddedScenario { path, text });
        self
    }

    /// Sets the monitor through which another thread detects lock code that hangs during a search or
    /// shrinking.
    #[must_use]
    pub fn with_plan_monitor(mut self, monitor: Arc<PlanMonitor>) -> Catalogue {
        self.plan_monitor = Some(monitor);
        self
    }

    #[doc(hidden)]
    pub fn plan_monitor(&self) -> Option<&PlanMonitor> {
        self.plan_monitor.as_deref()
    }

    pub fn system(&self, name: &str) -> Option<&dyn SimSystem> {
        let name = self.lock_name(name);
        self.systems.iter().find(|entry| entry.name == name).map(|entry| &*entry.system)
    }

    /// Fails if there is no lock of this name.
    #[doc(hidden)]
    pub fn check_lock(&self, name: &str) -> Result<(), Refused> {
        let (names, help) =
            (self.systems.iter().map(|it| it.name), "`fencepost list locks` shows what there is");
        self.system(name).map(drop).ok_or_else(|| Refused::no_such("lock", name, names, help))
    }

    pub fn workload(&self, name: &str) -> Option<&dyn Workload<SimEnv>> {
        self.workloads.iter().find(|workload| workload.spec().name == name).map(|workload| &**workload)
    }

    pub fn scenarios(&self) -> &[EmbeddedScenario] {
        &self.scenarios
    }

    /// Descriptors of the locks, under their names in this catalogue.
    pub fn descriptors(&self) -> impl Iterator<Item = Descriptor> + '_ {
        self.systems.iter().map(|entry| Descriptor { name: entry.name, ..entry.system.descriptor() })
    }

    pub fn workloads(&self) -> impl Iterator<Item = WorkloadSpec> + '_ {
        self.workloads.iter().map(|workload| workload.spec())
    }

    /// Whether the name is that of a preset, and of no lock.
    pub(crate) fn is_preset(&self, name: &str) -> bool {
        self.system(name).is_none() && self.presets.iter().any(|preset| preset.name == name)
    }

    /// The error for a name that is no lock, real system or preset, with or without `-fenced`.
    pub(crate) fn unknown_lock(
        &self,
        noun: &'static str,
        name: &str,
        other_names: impl IntoIterator<Item = &'static str>,
    ) -> Refused {
        let names = self.systems.iter().map(|it| it.name).chain(self.presets.iter().map(|it| it.name));
        let names = names.chain(other_names);
        let (lock, cure) = Cure::split(name);
        let lack = match cure.filter(|_| self.system(lock).is_some() || self.is_preset(lock)) {
            Some(Cure::Fence) => "has no fencing tokens",
            Some(Cure::SameTransaction) => "does not belong to a database session",
            Some(Cure::VersionCheck) => "has no use for a version check",
            None => {
                let help =
                    "`fencepost list locks` shows what there is, and `fencepost list presets` the libraries";
                return Refused::no_such(noun, name, names, help);
            }
        };
        let help = format!("write `{lock}`; `fencepost compare {lock}` shows what protects its data");
        Refused::bad(format!("`{lock}` {lack}, so there is no `{name}`"), help)
    }

    pub fn presets(&self) -> &[Preset] {
        &self.presets
    }

    pub fn properties(&self) -> Vec<&'static str> {
        let mut names: Vec<_> = property_name::PROPERTIES.iter().map(|(name, _)| *name).collect();
        for property in self.systems.iter().flat_map(|entry| entry.system.properties()) {
            if !names.contains(&property.name()) {
                names.push(property.name());
            }
        }
        names
    }

    /// The names that a scenario file may use.
    pub fn vocabulary(&self) -> Vocabulary {
        Vocabulary {
            systems: self.descriptors().collect(),
            lock_lists: self.lock_lists.clone(),
            workloads: self.workloads().collect(),
            presets: self.presets.clone(),
            properties: self.properties(),
            kinds: self.systems.iter().map(|it| (it.name, it.system.kind())).collect(),
            unused_settings: self.systems.iter().map(|it| (it.name, it.system.unused_settings())).collect(),
        }
    }
}
