//! A lock with its settings, gates and defects.

use crate::ChosenPreset;
use fencepost_model::property_name::{self, FENCING};
use fencepost_model::{
    Commit, Descriptor, Features, Gate, LockKind, MachineSpec, Settings, UnusedValue, UseCase, WorkloadPlan,
};

/// A lock with its configuration, as it is tested in a scenario.
#[derive(Clone)]
pub struct Variant {
    pub name: String,
    pub descriptor: Descriptor,
    pub kind: LockKind,
    /// Every setting, including defaults.
    pub settings: Settings,
    /// The names of the defects that are switched on.
    pub defects: Vec<String>,
    /// The check that the protected resource makes before it accepts an operation.
    pub gate: Gate,
    pub commit: Commit,
    /// The check at the external provider; `None` if owners do not call one.
    pub provider: Option<Gate>,
    /// The library preset that configures the lock; `None` if the file names the lock directly.
    pub preset: Option<ChosenPreset>,
    /// The variant's own workload; `None` if it uses the scenario's.
    pub own_workload: Option<WorkloadPlan>,
    /// The values that the file states for this variant, but that its runs do not use as given.
    pub unused: Vec<UnusedValue>,
}

impl Variant {
    /// A variant with the lock's default settings and no defects. Only an optimistic lock gets a gate.
    pub fn with_defaults(name: &str, descriptor: &Descriptor) -> Variant {
        let settings = Settings::defaults(descriptor.settings);
        Variant {
            name: name.to_owned(),
            descriptor: *descriptor,
            kind: LockKind::implied_by(descriptor),
            gate: if (descriptor.features)(&settings).optimistic { Gate::IfVersion } else { Gate::None },
            settings,
            defects: Vec::new(),
            commit: Commit::AtOnce,
            provider: None,
            preset: None,
            own_workload: None,
            unused: Vec::new(),
        }
    }

    /// The features that the lock has with this variant's settings.
    pub fn features(&self) -> Features {
        (self.descriptor.features)(&self.settings)
    }

    /// Whether the property applies to the lock. Only `fencing` may not: it needs tokens.
    pub fn offers(&self, property: &str) -> bool {
        let is_observed = (!self.kind.is_real() || property_name::is_seen_in_real_systems(property))
            && (!self.kind.is_service() || property_name::is_seen_in_services(property));
        is_observed && (property != FENCING || self.has_tokens())
    }

    /// Whether the variant breaks its claims on purpose, by a defect or a flawed gate.
    pub fn is_planted(&self) -> bool {
        !self.defects.is_empty() || self.gate.is_flawed() || self.provider.is_some_and(Gate::is_flawed)
    }

    /// Whether the variant is a preset whose library breaks a promise of the lock, with these options.
    pub fn has_known_bug(&self) -> bool {
        let mut warnings = self.preset.iter().flat_map(|chosen| (chosen.preset.warnings)(&chosen.options));
        warnings.any(|warning| warning.starts_with(fencepost_model::Preset::KNOWN_BUG))
    }

    /// The pitfalls of a preset's library, and the gaps of its model that may hide harm. Empty for any other lock.
    pub fn library_warnings(&self) -> Vec<String> {
        let Some(chosen) = &self.preset else { return Vec::new() };
        let gaps = chosen.preset.may_hide_harm().iter().map(|it| format!("not modelled: {it}"));
        (chosen.preset.warnings)(&chosen.options).into_iter().chain(gaps).collect()
    }

    /// Whether the lock hands out permits.
    pub fn is_semaphore(&self) -> bool {
        self.features().permits.is_some()
    }

    /// A key that cannot work with this workload as it is written, and the reason; `None` if there is none.
    #[doc(hidden)]
    pub fn misfit(&self, use_case: Option<UseCase>) -> Option<(&'static str, &'static str)> {
        let keeps_data = self.settings.get("data") == Some(&"here".into());
        if use_case.is_some_and(UseCase::inserts) && self.gate == Gate::IfVersion {
            Some(("gate", "a version check does not stop a second insert of one job; `once-per-key` does"))
        } else if use_case.is_some_and(UseCase::needs_provider) && self.provider.is_none() {
            Some(("provider", "this workload has nobody to call; write `provider = \"none\"`"))
        } else if use_case == Some(UseCase::ClaimCallRecord) && self.commit.is_transaction() {
            Some(("commit", "a claim has to be committed before the call"))
        } else if keeps_data && self.commit.is_transaction() {
            Some((
                "commit",
                "transactions are simulated only in a separate store, and not with `data = \"here\"`",
            ))
        } else {
            None
        }
    }

    pub(crate) fn has_tokens(&self) -> bool {
        self.features().tokens
    }

    /// The variant's own workload, or else the file's. Either way, `commit` and `provider` come from the
    /// variant.
    pub(crate) fn workload(&self, of_file: &WorkloadPlan) -> WorkloadPlan {
        let workload = self.own_workload.as_ref().unwrap_or(of_file);
        let extend_every =
            workload.extend_every.or_else(|| self.kind.has_opaque_client().then(|| self.renewal())?);
        WorkloadPlan { commit: self.commit, provider: self.provider, extend_every, ..workload.clone() }
    }

    pub fn machines(&self) -> Vec<MachineSpec> {
        (self.descriptor.machines)(&self.settings)
    }
}
