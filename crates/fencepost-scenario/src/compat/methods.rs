//! The names that methods and variants had in release db900f8. `fencepost::compat` has the old names of types and functions.

#![allow(non_upper_case_globals, reason = "they stand in for renamed enum variants")]

use crate::keys::{KeyType, WordKind};
use crate::{ChosenPreset, ClaimLimits, Diagnostics, Expectations, ExternalLock, Scenario, Vocabulary};
use crate::{Diagnostic, GcLog, words};
use fencepost_model::Plan;
use std::ops::Range;

impl WordKind {
    #[deprecated = "use `ProviderGate`"]
    pub const Outside: Self = Self::ProviderGate;

    #[deprecated = "use `CancelTarget`"]
    pub const Asker: Self = Self::CancelTarget;

    #[deprecated = "use `SometimesEvent`"]
    pub const Sight: Self = Self::SometimesEvent;

    #[deprecated = "use `DrawLimit`"]
    pub const Bounds: Self = Self::DrawLimit;

    #[deprecated = "use `singular`"]
    pub const fn one(self) -> &'static str {
        self.singular()
    }
}

impl KeyType {
    #[deprecated = "use `OnlyTrue`"]
    pub const Yes: Self = Self::OnlyTrue;

    #[deprecated = "use `SignedDistribution`"]
    pub const SignedLaw: Self = Self::SignedDistribution;

    #[deprecated = "use `DistributionPoint`"]
    pub const EndOfLaw: Self = Self::DistributionPoint;
}

impl Expectations {
    #[deprecated = "use `may_violate`"]
    pub fn may(&self, variant: &str, property: &str) -> bool {
        self.may_violate(variant, property)
    }

    #[deprecated = "use `must_violate`"]
    pub fn must_break(&self, variant: &str, property: &str) -> bool {
        self.must_violate(variant, property)
    }

    #[deprecated = "use `line_of_event`"]
    pub fn line_of_sight(&self, event: &str) -> usize {
        self.line_of_event(event)
    }
}

impl ChosenPreset {
    #[deprecated = "use `position`"]
    pub fn place(&self, option: &str) -> Option<Range<usize>> {
        self.position(option)
    }
}

impl Scenario {
    #[deprecated = "use `with_external_lock`"]
    pub fn with_guest(
        self,
        external: &ExternalLock,
        vocabulary: &Vocabulary,
    ) -> Result<Scenario, Diagnostics> {
        self.with_external_lock(external, vocabulary)
    }
}

impl ClaimLimits {
    #[deprecated = "use `apply_to`"]
    pub fn keep(&self, plan: &mut Plan) {
        self.apply_to(plan)
    }
}

impl Diagnostics {
    #[deprecated = "use `render`"]
    pub fn iter(&self) -> impl Iterator<Item = &Diagnostic> {
        self.entries.iter()
    }

    #[deprecated = "use `render`"]
    pub fn line_of(&self, diagnostic: &Diagnostic) -> usize {
        words::line_at(&self.text, diagnostic.span.start)
    }
}

impl GcLog {
    #[deprecated = "add `pause_lines` and `other_lines`"]
    pub fn understood(&self) -> usize {
        self.pause_lines + self.other_lines
    }
}
