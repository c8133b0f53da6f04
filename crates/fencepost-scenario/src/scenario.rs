//! A validated scenario: the variants to run, and the values that all their runs share.

use crate::clients::Clients;
use crate::draft::Draft;
use crate::preset::ChosenPreset;
use crate::section::Section;
use crate::target::{TargetSpec, Targets};
use crate::unused::{self, Document, RunKeyLines};
use crate::{
    Diagnostics, Expectations, Vocabulary, expect, faults, fixed_values, keys, toml_text, variants, workload,
    world,
};
use fencepost_model::property_name::{self, FENCING};
use fencepost_model::{
    Commit, Descriptor, Digest, Features, Gate, MachineSpec, Settings, UnusedValue, UseCase, WorkloadPlan,
};
use std::hash::Hasher;

/// A parsed scenario file. It lists lock variants, and yields the plan of one run for each variant and seed.
#[derive(Clone)]
pub struct Scenario {
    /// The name of the file without its extension; the first part of case ids.
    pub id: String,
    /// The file's name in error messages.
    pub path: String,
    pub title: String,
    /// A few sentences on what happens and why it matters.
    pub about: String,
    /// A few words on what prevents the failure. Empty if the file does not say it.
    pub cure: String,
    /// The number of runs that the file asks for per variant. Seeds start at 0.
    pub seeds: u64,
    /// The maximum number of runs per variant, even if more are requested; `None` if there is no limit.
    pub seeds_max: Option<u64>,
    /// The variants of the file, in its order, followed by external locks that were added.
    pub variants: Vec<Variant>,
    /// Whether faults are limited to what each variant claims to tolerate. If so, only a variant with a
    /// planted bug may violate a property.
    pub within_claims: bool,
    pub expect: Expectations,
    /// A digest of the text. Files with the same digest describe the same runs.
    pub digest: u64,
    /// The value of the key `follows`; `None` if the file has none. The text has that variant written out.
    pub follows: Option<String>,
    pub(crate) draft: Draft,
    /// The number of variants that the file names; the remaining ones are external locks.
    pub(crate) own_variant_count: usize,
    /// The value of the key `format`; 1 if the file has none.
    pub(crate) format: u64,
    pub(crate) run_key_lines: RunKeyLines,
    text: String,
}

/// A lock with its configuration, as it is tested in a scenario.
#[derive(Clone)]
pub struct Variant {
    pub name: String,
    pub descriptor: Descriptor,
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
        let is_observed = (!self.descriptor.is_real() || property_name::is_seen_by_clients(property))
            && (!self.descriptor.is_service() || property_name::is_seen_in_services(property));
        is_observed && (property != FENCING || self.has_tokens())
    }

    /// Whether the variant breaks its claims on purpose, by a defect or a flawed gate.
    pub fn is_planted(&self) -> bool {
        !self.defects.is_empty() || self.gate.is_flawed() || self.provider.is_some_and(Gate::is_flawed)
    }

    /// Whether the lock hands out permits.
    pub fn is_semaphore(&self) -> bool {
        self.features().permits.is_some()
    }

    pub(crate) fn has_tokens(&self) -> bool {
        self.features().tokens
    }

    /// The variant's own workload, or else the file's. Either way, `commit` and `provider` come from the
    /// variant.
    pub(crate) fn workload(&self, of_file: &WorkloadPlan) -> WorkloadPlan {
        let workload = self.own_workload.as_ref().unwrap_or(of_file);
        WorkloadPlan { commit: self.commit, provider: self.provider, ..workload.clone() }
    }

    pub(crate) fn machines(&self) -> Vec<MachineSpec> {
        (self.descriptor.machines)(&self.settings)
    }
}

impl Scenario {
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Sets the number of clients and the number of owners per client. Returns `None` if either is smaller
    /// than in the file, because a fault may target a client or owner that would be removed.
    pub fn with_clients(mut self, count: u32, owners: u32) -> Option<Scenario> {
        let (clients_here, owners_here) = self.clients_and_owners();
        self.draft.clients.grow(count, owners);
        (count >= clients_here && owners >= owners_here).then_some(self)
    }

    /// The work that the variant's lock protects, such as a payment; `None` for a generic workload.
    pub fn use_case(&self, variant: &Variant) -> Option<UseCase> {
        variant.workload(&self.draft.workload).use_case()
    }

    /// Whether the file repeats one run of another scenario, as a regression does.
    #[doc(hidden)]
    pub fn repeats_one_run(&self) -> bool {
        self.draft.drawn_as.is_some() && self.seeds == 1
    }

    /// Whether one of the faults is aimed at servers.
    pub fn hits_servers(&self) -> bool {
        self.draft.faults.iter().filter_map(|fault| fault.what.target()).any(TargetSpec::has_server)
    }

    pub fn clients_and_owners(&self) -> (u32, u32) {
        (self.draft.clients.count(), self.draft.clients.owners)
    }

    pub fn variant(&self, name: &str) -> Option<&Variant> {
        self.variants.iter().find(|variant| variant.name == name)
    }
}

/// Reads a scenario file. `id` is the name of the file without its extension, `path` is its name in
/// messages, and `text` is its content.
///
/// Fails with all errors in the text, or only syntax errors if it is not valid TOML.
pub fn parse(id: &str, path: &str, text: &str, vocabulary: &Vocabulary) -> Result<Scenario, Diagnostics> {
    let document = toml_text::document(path, text, &toml_text::SCENARIO)?;
    let mut errors = Diagnostics::none(path, text);
    let found = &mut errors;
    let top = Section::open(&keys::TOP, document.get_ref(), 0..0, found);
    let format = top.count("format", found).unwrap_or(1);
    world::refuse_follows(&top, found);
    let header = world::top(&top, found);
    let mut variants = variants::variants(&top, vocabulary, found);
    let clients = Clients::read(top.section("clients", found), found);
    let network = world::network(top.section("network", found), found);
    let disk = world::disk(top.section("disk", found), found);
    let (drift, skew) = world::clock(top.section("clock", found), found);
    let workload = workload::workload(top.section("workload", found), vocabulary, found);
    workload::of_variants(&top, &mut variants.valid, &workload, vocabulary, found);
    workload::check_transport(&top, &variants.valid, workload.datagrams, found);
    let budget = world::budget(top.section("budget", found), found);
    let targets = Targets::new(clients.clone(), &variants, vocabulary);
    let faults = faults::faults(&top, header.length, &targets, workload.datagrams, found);
    let section = top.section("expect", found);
    let kinds = faults::kinds(&top);
    let expect = expect::expect(section, vocabulary, &variants, &kinds, header.within.is_some(), found);
    if let Some(within) = &header.within {
        fixed_values::check(&top, within, &variants.valid, &network, &workload, found);
    }
    if !errors.is_empty() {
        return Err(errors.sorted());
    }
    let (length, progress_bound) = (header.length, header.progress_bound);
    let file = Document { table: document.get_ref(), text };
    let are_roles_exact = crate::compat::tells_roles_apart(format, &faults, &variants.valid);
    let mut scenario = Scenario {
        id: id.to_owned(),
        path: path.to_owned(),
        title: header.title,
        about: header.about,
        cure: header.cure,
        seeds: header.seeds,
        own_variant_count: variants.valid.len(),
        seeds_max: header.seeds_max,
        variants: variants.valid,
        within_claims: header.within.is_some(),
        expect,
        digest: digest_of(text),
        follows: None,
        draft: Draft {
            clients,
            network,
            disk,
            drift,
            skew,
            workload,
            length,
            progress_bound,
            budget,
            faults,
            are_roles_exact,
            drawn_as: header.drawn_as,
        },
        format,
        run_key_lines: RunKeyLines::of(file),
        text: text.to_owned(),
    };
    unused::mark(&mut scenario, file, vocabulary);
    Ok(scenario)
}

pub(crate) fn digest_of(text: &str) -> u64 {
    let mut digest = Digest::default();
    digest.write(text.as_bytes());
    digest.value()
}
