//! Tries changes of settings. Formulas may order them, but only runs confirm one.

pub(crate) mod restore;
pub(crate) mod widening;
