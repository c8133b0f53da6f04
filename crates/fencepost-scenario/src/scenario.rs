//! A validated scenario: the variants to run, and the values that all their runs share.

use crate::SearchSettings;
use crate::clients::Clients;
use crate::document::RunKeyLines;
use crate::draft::Draft;
use crate::target::Targets;
use crate::target_spec::TargetSpec;
use crate::{DesignExpectations, DesignsFile, Expectations, Figure, Floors, Variant, WrittenDesign};
use fencepost_model::{Digest, Span, UseCase};
use std::hash::Hasher;
use std::sync::Arc;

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
    pub floors: Floors,
    /// The number of clients up to which each variant is also measured in crowds; `None` if it is not.
    pub largest_crowd: Option<u64>,
    pub search: SearchSettings,
    /// A digest of the text. Files with the same digest describe the same runs.
    pub digest: u64,
    /// The value of the key `follows`; `None` if the file has none. The text has that variant written out.
    pub follows: Option<String>,
    /// `None` unless `lock-list` names a file.
    pub designs: Option<Arc<DesignsFile>>,
    /// The targets with which the faults are read again for each lease; `None` if no time is written in leases.
    pub(crate) targets: Option<Arc<Targets>>,
    pub(crate) draft: Draft,
    /// The number of variants that the file names; the remaining ones are external locks.
    pub(crate) own_variant_count: usize,
    /// The value of the key `format`; 1 if the file has none.
    pub(crate) format: u64,
    pub(crate) run_key_lines: RunKeyLines,
    pub(crate) text: String,
}

impl Scenario {
    /// Adds the expectations that a design has for this scenario. Its floors replace those of the file.
    pub fn expect_of_design(&mut self, design: &str, own: &DesignExpectations) {
        self.floors.by_variant.entry(design.to_owned()).or_default().extend(own.floors.clone());
        self.expect.add_for(design, &own.may_break, own.accepted_margin);
    }

    /// `None` unless the variant comes from a file of designs.
    pub fn design(&self, variant: &str) -> Option<&WrittenDesign> {
        self.designs.as_ref()?.designs.get(variant)
    }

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

    /// The same work by this many clients, without faults. All links have the usual latency.
    pub fn as_crowd(&self, count: u64, length: Span) -> Scenario {
        let mut crowd = Scenario { within_claims: false, ..self.clone() };
        crowd.draft.clients = Clients::counted(count, 1);
        crowd.draft.length = length;
        crowd.draft.faults.clear();
        crowd.draft.own_times.clear();
        crowd.draft.network.links.clear();
        crowd
    }

    /// Whether the result of a variant is unclear if none of its jobs finishes. A floor for the throughput decides that by
    /// itself, and a regression has only the steps that its failure needs.
    pub fn needs_finished_job(&self, variant: &str) -> bool {
        let has_floor = self.floors.of(variant).contains_key(&Figure::JobsPerSecond);
        !has_floor && !self.repeats_one_run() && !self.expect.allows_no_job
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

pub(crate) fn digest_of(text: &str) -> u64 {
    let mut digest = Digest::default();
    digest.write(text.as_bytes());
    digest.value()
}
