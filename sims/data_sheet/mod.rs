//! The means with which locks and stores declare their settings and defects.

#[macro_use]
pub(crate) mod declare;
pub(crate) mod enabled_defects;
pub(crate) mod unused;
