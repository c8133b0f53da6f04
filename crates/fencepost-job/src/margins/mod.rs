//! Measures how large a fault a lock tolerates.

pub(crate) mod hazard;
pub(crate) mod headroom;
pub(crate) mod keeps_lock;
pub(crate) mod limits;
pub(crate) mod long_work;
pub(crate) mod simplified;
pub(crate) mod study;
pub(crate) mod takeover;
pub(crate) mod what_if;
