//! The verdicts on a constructed history, with helpers to assert on them in tests.

use fencepost_model::{Judgement, Standing, TenureId, Verdict, Violation};

#[derive(Debug)]
pub struct JudgedHistory {
    pub judgement: Judgement,
    pub(super) tenures: Vec<String>,
}

impl JudgedHistory {
    pub fn verdict(&self, property: &str) -> &Verdict {
        self.judgement.of(property).expect("the property was judged")
    }

    pub fn holds(&self, property: &str) {
        assert_eq!(self.verdict(property), &Verdict::Holds);
    }

    pub fn violations(&self, property: &str) -> &[Violation] {
        self.verdict(property).violations()
    }

    /// The only violation of the property. Panics if there is none, or more than one.
    pub fn violation(&self, property: &str) -> &Violation {
        match self.violations(property) {
            [violation] => violation,
            other => panic!("expected one violation of {property}, found {other:#?}"),
        }
    }

    pub fn standing(&self, property: &str) -> &Standing {
        &self.violation(property).standing
    }

    pub fn name(&self, tenure: TenureId) -> &str {
        &self.tenures[tenure.index()]
    }
}
