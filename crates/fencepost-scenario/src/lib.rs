//! Turns scenario files into plans. TOML text becomes a validated [`Scenario`]; a scenario, a
//! variant and a seed determine a [`Plan`](fencepost_model::Plan).
//!
//! A file is checked against a [`Vocabulary`] of the locks, workloads and properties that exist.
//! All errors of a file are returned at once, as [`Diagnostics`], each with its position in the text.
//!
//! Start at [`parse()`]:
//!
//! ```
//! use fencepost_scenario::{Vocabulary, parse};
//!
//! let nothing = Vocabulary::default();
//! let text = "title = \"A calm day\"\nlocks = [\"redis\"]\n";
//! let Err(mistakes) = parse("calm", "calm.toml", text, &nothing) else { panic!("there is no lock") };
//! let told = mistakes.render(false);
//! assert!(told.contains("unknown lock `redis`"), "{told}");
//! assert!(told.contains("calm.toml:2:10"), "{told}");
//! ```
//!
//! An [`ExternalLock`] adds a lock to a scenario whose file does not name it.
//!
//! The reader of job files shares the public modules, so that both kinds of file have the same values and messages.
//!
//! This crate reads no files, clocks or environment variables, and it knows locks only by their names.

mod accept;
mod adjust;
mod chosen_preset;
mod clients;
mod cure;
mod design;
mod diagnostic;
mod distribution;
mod document;
mod draft;
mod draw;
mod draw_fault;
#[doc(hidden)]
pub mod drawn;
mod expect;
mod external_lock;
mod fault_kind;
mod fault_text;
mod faults;
mod figure;
mod file_reference;
mod fixed_values;
mod floors;
mod job;
pub mod keys;
mod leases;
mod limits;
mod named_lock;
mod old_files;
mod operations;
mod parse;
pub mod preset;
pub mod quantiles;
mod question;
mod random;
pub mod read;
mod reduce;
mod render;
mod scenario;
mod schema;
mod search;
mod search_settings;
pub mod section;
mod servers;
mod setting;
mod synonyms;
mod target;
mod target_rules;
mod target_spec;
pub mod times;
mod timing;
pub mod toml_text;
pub mod unused;
pub mod usual_names;
mod variant;
pub mod variants;
pub mod words;
mod workload;
mod world;

pub use accept::{ExpectationChange, NewExpectation, accept};
pub use adjust::Adjustment;
pub use chosen_preset::ChosenPreset;
pub use cure::{Cure, FENCED};
pub use design::{DesignExpectations, DesignsFile, WrittenDesign, WrittenValue};
pub use diagnostic::{Diagnostic, Diagnostics};
pub use draw::PlanSeries;
pub use expect::Expectations;
pub use external_lock::ExternalLock;
pub use fault_text::write_fault;
pub use figure::{Accept, Figure};
pub use file_reference::FileReference;
pub use floors::{FigureFloor, FigureFloors, Floors};
pub use job::{JOB_WORKLOADS, Job, Mistake};
pub use named_lock::own_name;
pub use parse::parse;
pub use question::Question;
pub use scenario::Scenario;
pub use schema::{schema, schema_document};
pub use search::ClaimLimits;
pub use search_settings::{MOST_EFFORT, SearchSettings};
pub use synonyms::synonyms_of;
pub use toml_text::{MAX_FILE_BYTES, pasted_character};
pub use variant::Variant;
pub use words::{MESSAGE_KINDS, SOMETIMES_EVENTS, TRANSPORTS, nearest};

use fencepost_model::{Descriptor, LockKind, Preset, Settings, UnusedSettings, UnusedValue, WorkloadSpec};
use std::collections::BTreeMap;

/// The newest value of the key `format` in a scenario file.
pub const SCENARIO_FORMAT: u32 = 10;

/// The locks, workloads, presets and properties that a scenario file may name.
#[derive(Clone, Default)]
pub struct Vocabulary {
    pub systems: Vec<Descriptor>,
    pub lock_lists: Vec<LockList>,
    /// The known workloads; the first is the default of `workload.use`.
    pub workloads: Vec<WorkloadSpec>,
    /// Locks of existing libraries, configured with the libraries' own option names.
    pub presets: Vec<Preset>,
    /// The names of the properties, in the order in which tables list them.
    pub properties: Vec<&'static str>,
    /// By the name of a lock: the function that lists the settings which it ignores or replaces.
    pub unused_settings: BTreeMap<&'static str, UnusedSettings>,
    /// By the name of a lock: its kind.
    pub kinds: BTreeMap<&'static str, LockKind>,
}

/// Variants that several scenarios share, so that their results can be compared.
#[derive(Clone, Copy, Debug)]
pub struct LockList {
    /// The value of `lock-list` in scenario files.
    pub name: &'static str,
    /// A TOML file with `[variant.NAME]` tables only.
    pub text: &'static str,
}

impl Vocabulary {
    /// The settings that a lock ignores or replaces, each with its first reason.
    pub(crate) fn unused_of(&self, lock: &str, settings: &Settings) -> Vec<UnusedValue> {
        let mut all = self.unused_settings.get(lock).map_or_else(Vec::new, |list| list(settings));
        let mut seen = std::collections::BTreeSet::new();
        all.retain(|unused| seen.insert(unused.key.clone()));
        all
    }

    /// A variant with the defaults of one of these locks.
    pub(crate) fn plain_variant(&self, name: &str, lock: &Descriptor) -> Variant {
        let variant = Variant::with_defaults(name, lock);
        Variant { kind: self.kinds.get(lock.name).copied().unwrap_or(variant.kind), ..variant }
    }

    pub fn preset(&self, name: &str) -> Option<&Preset> {
        self.presets.iter().find(|preset| preset.name == name)
    }

    pub fn system(&self, name: &str) -> Option<&Descriptor> {
        let find = |name: &str| self.systems.iter().find(|system| system.name == name);
        let of_file = name.strip_prefix("systems/").filter(|file| !file.contains('/'));
        let real = of_file.and_then(Descriptor::name_of_system_file);
        find(name).or_else(|| find(real.as_deref().unwrap_or(fencepost_model::lock_name::stored(name))))
    }
}
