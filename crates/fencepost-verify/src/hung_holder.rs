//! Tries whether a holder whose work hangs keeps a renewed lock. Drawn hangs are seldom long enough to show that.

use crate::limits::Limit;
use crate::verifier::Verifier;
use fencepost_model::property_name::BOUNDED_HOLD;
use fencepost_model::{Span, Standing};

/// The hang lasts this many times as long as a dead holder keeps the lock.
const HANG_FACTOR: u64 = 3;

impl Verifier<'_> {
    /// `None` unless the lock is renewed in the background, and the run shows that its holder keeps it.
    pub(crate) fn hung_holder(&self) -> Option<Limit> {
        let variant = &self.subject.variant;
        let work = variant.renewal().filter(|_| !self.subject.is_real())?;
        let hang = (variant.descriptor.bounds)(&variant.settings)?.dead_holder.saturating_mul(HANG_FACTOR);
        let length = hang + work + Span::from_secs(5);
        let text = format!(
            "format = {format}\ntitle = \"The holder's work hangs\"\nseeds = 1\nlength = \"{length}\"\nclients.count = 2\n\n\
             [workload]\nhold = \"{work}\"\nper-owner = 1\npatience = \"{length}\"\nskip-idle = true\n{table}\n\
             [[fault]]\non = {{ event = \"acquired\" }}\nhang = {{ who = \"holder\", hold = \"{hang}\" }}\n",
            format = fencepost_scenario::SCENARIO_FORMAT,
            table = self.subject.table,
        );
        let scenario =
            fencepost_scenario::parse("hung-holder", &variant.name, &text, &self.vocabulary).ok()?;
        let plan = scenario.plan(&variant.name, 0);
        let run = self.run(&plan, false).ok()?;
        let is_kept =
            run.judgement.of(BOUNDED_HOLD)?.violations().iter().any(|it| it.standing == Standing::NotClaimed);
        is_kept.then_some(Limit {
            property: BOUNDED_HOLD,
            exceeded: None,
            plan,
            text: Some(text),
            story: None,
        })
    }
}
