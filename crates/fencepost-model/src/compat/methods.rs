//! The names that methods had in release db900f8. `fencepost::compat` has the old names of types and functions.

use crate::{
    Assumption, Claim, ClaimContext, Descriptor, Distribution, Hazard, Settings, Site, Span, Tolerance,
    ToleranceContext,
};
use crate::{Fault, FaultParameter, Target};

impl Assumption {
    #[deprecated = "use `word` and `meaning`"]
    pub fn words(self) -> (&'static str, &'static str) {
        (self.word(), self.meaning())
    }

    #[deprecated = "use `is_about_timing`"]
    pub const fn is_of_time(self) -> bool {
        self.is_about_timing()
    }
}

impl Descriptor {
    #[deprecated = "use `claims_for`"]
    pub fn claimed(&self, context: &ClaimContext<'_>) -> Vec<Claim> {
        self.claims_for(context)
    }

    #[deprecated = "use `claims_at`"]
    pub fn claimed_at(&self, site: Site, context: &ClaimContext<'_>) -> Vec<Claim> {
        self.claims_at(site, context)
    }

    #[deprecated = "use `tolerances_for`"]
    pub fn stood(&self, context: &ToleranceContext<'_>) -> Vec<Tolerance> {
        self.tolerances_for(context)
    }
}

impl Hazard {
    #[deprecated = "use `is_about_timing`"]
    pub const fn is_of_time(self) -> bool {
        self.is_about_timing()
    }
}

impl Distribution {
    #[deprecated = "use `from_quantiles`"]
    pub fn through(points: &[(u32, Span)]) -> Result<Distribution, &'static str> {
        Self::from_quantiles(points)
    }

    #[deprecated = "use `with_mean`"]
    pub fn around(min: Span, mean: Span, max: Span) -> Distribution {
        Self::with_mean(min, mean, max)
    }

    #[deprecated = "use `constant_value`"]
    pub fn only(&self) -> Option<Span> {
        self.constant_value()
    }

    #[deprecated = "use `quantile`"]
    pub fn at(&self, rank: u64) -> Span {
        self.quantile(rank)
    }

    #[deprecated = "use `capped_at`"]
    pub fn cut_off(&self, most: Span) -> Distribution {
        self.capped_at(most)
    }
}

impl Settings {
    #[deprecated = "use `parse_cached`"]
    pub fn read_once<T: Clone + Send + Sync + 'static>(&self, read: impl Fn(&Settings) -> T) -> T {
        self.parse_cached(read)
    }
}

impl Span {
    #[deprecated = "use `millionths`"]
    pub const fn ppm_of(self, ppm: u64) -> Span {
        self.millionths(ppm)
    }
}

impl Fault {
    #[deprecated = "use `parameter_mut`"]
    pub fn target_mut(&mut self) -> Option<&mut Target> {
        match self.parameter_mut("who")? {
            FaultParameter::Who(who) => Some(who),
            _ => None,
        }
    }
}
