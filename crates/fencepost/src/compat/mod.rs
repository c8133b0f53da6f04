//! The public modules, with the old names of release db900f8. `docs/compatibility.md` has the promises, and the few upgrade steps.
//!
//! | old names of | are in |
//! |---|---|
//! | modules, types, functions and constants | this module |
//! | methods and enum variants | the module `compat` of the crate that defines the type, as Rust requires |
//! | trait methods, and variants with named fields | the trait or enum itself, marked `#[deprecated]` |
//! | locks, scenarios, keys, flags, terms and JSON fields | `fencepost_model::compat` |
//!
//! Each module here lists the names that it takes from the real one, and adds the old names. A listed name is
//! promised for ever, so a new `pub` item of another crate is exported only once somebody adds it here.

#![allow(deprecated, reason = "the old names refer to each other")]

/// Declares deprecated type aliases, as `Old => New;`.
macro_rules! renamed {
    ($($Old:ident $(<$($parameter:tt),+>)? => $New:ident;)+) => {$(
        #[doc(hidden)]
        #[deprecated = concat!("use `", stringify!($New), "`")]
        pub type $Old $(<$($parameter),+>)? = $New $(<$($parameter),+>)?;
    )+};
}

mod locks;
mod reports;
mod results;
mod root;
mod simulation;

pub use {locks::*, reports::*, results::*, root::*, simulation::*};
