//! Groups properties by the harm that their violation does.

use fencepost_model::property_name;
use fencepost_model::property_name::{
    CAPACITY, COMPLETE, EXCLUSIVE_BELIEF, EXCLUSIVE_EFFECT, EXCLUSIVE_GRANT, FENCING, NO_LOST_UPDATE,
    NO_SKIPPED_JOB, OWNERSHIP, STABLE_READ,
};
use serde::{Deserialize, Serialize};

fencepost_model::named! {
    /// The word in a cell of the grid that says what broke, from worst to mildest.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    #[non_exhaustive]
    pub enum Harm {
        /// the protected data was damaged, for example by a lost update
        Data = "data",
        /// a newer holder's fencing token was not larger than all before
        Fencing = "fencing",
        /// the lock was granted or held twice at once, or released by another
        Exclusion = "exclusion",
        /// a client did not get the lock in time, or did not keep it
        Progress = "progress",
        /// the lock's code failed, gave a false reply, or broke a rule of its own
        Other = "other",
        /// a job was due or claimed, and nobody did it
        Skipped = "skipped",
    }
}

/// The properties behind `data`, `fencing`, `exclusion` and `skipped`, with the most telling one first.
const PROPERTIES: [(&str, Harm); 10] = [
    (NO_LOST_UPDATE, Harm::Data),
    (COMPLETE, Harm::Data),
    (EXCLUSIVE_EFFECT, Harm::Data),
    (STABLE_READ, Harm::Data),
    (FENCING, Harm::Fencing),
    (CAPACITY, Harm::Exclusion),
    (EXCLUSIVE_GRANT, Harm::Exclusion),
    (EXCLUSIVE_BELIEF, Harm::Exclusion),
    (OWNERSHIP, Harm::Exclusion),
    (NO_SKIPPED_JOB, Harm::Skipped),
];

/// Properties that require something to happen in time. All others are safety properties.
const LIVENESS: [&str; 9] = [
    property_name::PROGRESS,
    property_name::AVAILABLE,
    property_name::KEEPS_SERVING,
    property_name::USABLE_LEASE,
    property_name::KEEPS_RENEWING,
    property_name::BOUNDED_HOLD,
    property_name::LEASE_EXPIRES,
    property_name::DEADLOCK_FREE,
    property_name::FAIR,
];

pub fn is_safety(property: &str) -> bool {
    !LIVENESS.contains(&property)
}

impl Harm {
    /// The harm that a violation of this property does.
    pub fn of_property(property: &str) -> Harm {
        match PROPERTIES.iter().find(|(name, _)| *name == property) {
            Some((_, harm)) => *harm,
            None if is_safety(property) => Harm::Other,
            None => Harm::Progress,
        }
    }

    /// The harm in a case id such as `scenario/variant@data`; `None` if the id has a seed.
    pub fn of_case(case: &str) -> Option<Harm> {
        Harm::of(case.rsplit_once('@')?.1)
    }

    pub fn all() -> impl Iterator<Item = Harm> {
        Harm::ALL.iter().map(|(harm, ..)| *harm)
    }
}

/// Whether a violation of this property means that too many clients think that they hold the lock.
#[doc(hidden)]
pub fn is_two_holders(property: &str) -> bool {
    [EXCLUSIVE_BELIEF, CAPACITY].contains(&property)
}

/// A key that sorts violations from worst to mildest. Within one harm, those inside the claims come first.
pub fn severity(property: &str, is_inside_claims: bool) -> impl Ord + use<> {
    let rank = PROPERTIES.iter().position(|(name, _)| *name == property);
    (Harm::of_property(property), !is_inside_claims, rank)
}

/// A run of the grid that a case id names with a word in place of its seed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Story {
    /// The shortest run with this harm.
    Harm(Harm),
    /// The run that fails just beyond the margin.
    Margin,
    /// A run a little beyond the margin from which too many clients think that they hold the lock. `exclusion` can begin
    /// sooner, with a second grant after the first holder has stopped.
    TwoHolders,
}

impl Story {
    /// `None` if the id has a seed.
    pub fn of_case(case: &str) -> Option<Story> {
        let word = case.rsplit_once('@')?.1;
        let others = [Story::Margin, Story::TwoHolders];
        Harm::of(word).map(Story::Harm).or(others.into_iter().find(|it| it.word() == word))
    }

    /// Whether a violation of this property is the one that the story is about.
    pub fn is_about(self, property: &str) -> bool {
        match self {
            Story::Harm(harm) => Harm::of_property(property) == harm,
            Story::Margin => true,
            Story::TwoHolders => is_two_holders(property),
        }
    }

    pub const fn word(self) -> &'static str {
        match self {
            Story::Harm(harm) => harm.word(),
            Story::Margin => "margin",
            Story::TwoHolders => "two-holders",
        }
    }
}
