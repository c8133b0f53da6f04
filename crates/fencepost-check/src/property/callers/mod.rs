//! Judges a real client by its answers and their times.
//!
//! The checkers of `truthful`, `available`, `keeps-renewing` and `lease-expires` read the servers' data, which a real
//! system does not show. These take their places, and report only what no fault explains.

mod answers;
mod limits;
mod losses;
mod statuses;
mod unused_lock;

pub use limits::CallerLimits;

use super::{Properties, Property};
use fencepost_model::property_name::{AVAILABLE, KEEPS_RENEWING, LEASE_EXPIRES, TRUTHFUL};

impl Properties {
    /// The built-in properties for a real system.
    #[doc(hidden)]
    pub fn for_callers(limits: &CallerLimits) -> Properties {
        let replace = |usual: Box<dyn Property>| -> Box<dyn Property> {
            match usual.name() {
                TRUTHFUL => Box::new(answers::Answers::new(limits.clone())),
                KEEPS_RENEWING => Box::new(losses::Losses::new(limits.clone())),
                name @ (AVAILABLE | LEASE_EXPIRES) => {
                    Box::new(unused_lock::UnusedLocks::new(name, limits.clone()))
                }
                _ => usual,
            }
        };
        Vec::from_iter(Properties::built_in_boxed().into_iter().map(replace)).into()
    }
}
