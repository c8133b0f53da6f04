//! Analyses SQL text, and turns the results of statements into facts. PostgreSQL and MariaDB share this.

mod analysis;
mod forecast;
mod locks;
mod tables;
mod text;
mod tokens;
mod transaction;
pub(crate) mod transcript;
mod writes;

pub(crate) use analysis::{Action, Analysis, analyse, join};
pub(crate) use forecast::Forecast;
pub(crate) use text::{date, literal, time};
pub(crate) use tokens::{Dialect, count_placeholders};
pub(crate) use transaction::{Outcome, Transaction};

#[cfg(test)]
pub(crate) mod testing;
#[cfg(test)]
mod tests;
