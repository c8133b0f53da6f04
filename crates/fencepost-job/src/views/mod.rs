//! The results that `advise` and `remedies` print. Their types are a part of the released API.

pub mod advise;
pub mod remedies;
