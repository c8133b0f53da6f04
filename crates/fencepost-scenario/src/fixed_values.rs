//! Checks the non-random values of a scenario with `within = "claims"`. If they alone exceed the lock's
//! assumptions, smaller faults cannot help, so they are reported as errors.

use crate::limits::Limits;
use crate::reduce::work::work_overhead;
use crate::section::Section;
use crate::{Diagnostics, Variant};
use fencepost_model::{Assumption, Commit, NetworkPlan, SettingKind, SettingValue, Span, WorkloadPlan};
use std::ops::Range;

pub(crate) fn check(
    top: &Section<'_>,
    within: &Range<usize>,
    variants: &[Variant],
    network: &NetworkPlan,
    workload: &WorkloadPlan,
    errors: &mut Diagnostics,
) {
    let latency = network.longest_latency();
    for variant in variants {
        let workload = &variant.workload(workload);
        let limits = Limits::of(variant, &variant.settings, workload);
        let mut checker = Checker { top, within, variant, workload, errors: &mut *errors };
        let forbids = |assumption| limits.times(assumption) == Some(0);
        let name = &variant.name;
        if forbids(Assumption::OwnerObeysDeadline) && !workload.obeys_deadline {
            let message = format!("`{name}` claims nothing of an owner that ignores its deadline");
            checker.add(&["workload", "obeys-deadline"], message, "remove `obeys-deadline = false`, ");
        }
        if forbids(Assumption::OwnerCommitsBeforeRelease) && workload.commit == Commit::AfterRelease {
            let message = format!("`{name}` claims nothing of an owner that commits when it has released");
            checker.add(&["variant", name, "commit"], message, "write `commit = \"before-release\"`, ");
        }
        if forbids(Assumption::OwnerRecords) {
            let message = format!("`{name}` claims nothing of jobs that are done outside and not recorded");
            checker.add(&["variant", name, "provider"], message, "write `provider = \"once-per-key\"`, ");
        }
        if let Some(limit) = limits.max_delay().filter(|limit| *limit < latency) {
            checker.too_slow(latency, limit);
        }
        let work_time = work_overhead(workload) + workload.hold.min();
        if let Some(limit) = limits.span(Assumption::WorkWithinLease).filter(|limit| *limit < work_time) {
            checker.works_too_long(work_time, limit);
        }
    }
}

struct Checker<'a, 'm> {
    top: &'a Section<'a>,
    within: &'a Range<usize>,
    variant: &'a Variant,
    workload: &'a WorkloadPlan,
    errors: &'m mut Diagnostics,
}

impl Checker<'_, '_> {
    fn too_slow(&mut self, latency: Span, limit: Span) {
        let message =
            format!("messages can take {latency}, and `{}` claims to stand {limit}", self.variant.name);
        let raised = self.raise(latency, |limits| limits.max_delay());
        let lowered = match limit {
            Span::ZERO => String::new(),
            limit => format!("lower `latency` to \"{limit}\" at most, "),
        };
        self.add(&["network", "latency"], message, &format!("{raised}{lowered}"));
    }

    fn works_too_long(&mut self, work_time: Span, limit: Span) {
        let message = format!(
            "a holder may need {work_time} to work, and `{}` claims to stand {limit}",
            self.variant.name
        );
        let raised = self.raise(work_time, |limits| limits.span(Assumption::WorkWithinLease));
        self.add(&["workload", "hold"], message, &format!("{raised}lower `hold` and `resource-timeout`, "));
    }

    /// Suggests a lock setting that would raise the claimed limit to `needed`. Returns the start of a help
    /// message, or an empty string if no setting does.
    fn raise(&self, needed: Span, limit: fn(&Limits) -> Option<Span>) -> String {
        let Variant { descriptor, settings, name, .. } = self.variant;
        for spec in descriptor.settings {
            let SettingKind::Span { max, .. } = spec.kind else { continue };
            if settings.span(spec.name) >= needed || needed > max {
                continue;
            }
            let mut raised = settings.clone();
            raised.set(spec.name, SettingValue::Span(needed));
            let limits = Limits::of(self.variant, &raised, self.workload);
            if limit(&limits).is_none_or(|limit| limit >= needed) {
                return format!("raise `{}` of `{name}` to \"{needed}\" at least, ", spec.name);
            }
        }
        String::new()
    }

    /// Reports that a value in the file is outside the lock's claims. The error points at the value under
    /// `path`, or at `within = "claims"` if the file omits the value. `fixes` is the start of the help text.
    fn add(&mut self, path: &[&str], message: String, fixes: &str) {
        let value = self
            .top
            .get(path[0])
            .and_then(|table| path[1..].iter().try_fold(table, |value, key| value.get_ref().get(*key)));
        let span = value.map_or(self.within.clone(), |value| value.span());
        let help = format!("{fixes}or remove `within`");
        self.errors.add("outside-claims", span, message, "outside the claims", help);
    }
}
