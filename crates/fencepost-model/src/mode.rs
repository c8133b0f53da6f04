//! Lock modes, and the check that the resource makes.

use serde::{Deserialize, Serialize};

/// How an owner holds a lock. Mutual exclusion is only checked between conflicting modes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Mode {
    #[default]
    Exclusive,
    /// Several readers may hold the lock together.
    Shared,
    /// The owner holds one permit of a semaphore.
    Permit,
}

impl Mode {
    /// Whether holders in these two modes must not hold the same lock, or the same permit, at once.
    pub const fn conflicts(self, other: Mode) -> bool {
        !matches!((self, other), (Mode::Shared, Mode::Shared))
    }
}

named! {
    /// The check that the resource makes on each operation. The scenario chooses it.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum Gate, default None {
        /// the resource accepts every operation
        None = "none",
        /// the resource refuses a smaller token than any before, also in reads
        Token = "token",
        /// as `token`, and a write that arrives twice is applied once
        TokenSeq = "token-seq",
        /// a write needs a larger token than all writes before; reads do not count
        TokenStrict = "token-strict",
        /// the first write for each job wins, whoever sends it
        OncePerKey = "once-per-key",
        /// a write is refused if the data has changed since it was read
        IfVersion = "if-version",
        /// flawed: as `token`, but reads do not count
        TokenWritesOnly = "token-writes-only",
        /// flawed: as `token`, but it checks and writes in two steps
        TokenTwoStep = "token-two-step",
        /// the data is in the lock's database, and is written over the connection that holds the lock
        SameTransaction = "same-transaction",
    }
}

impl Gate {
    /// Whether the gate compares fencing tokens. A lock without tokens cannot use it.
    pub const fn needs_tokens(self) -> bool {
        !matches!(self, Gate::None | Gate::OncePerKey | Gate::IfVersion | Gate::SameTransaction)
    }

    /// Whether the gate lets one write per version of the data through, whoever sends it. The order of the
    /// writers does not matter then.
    pub const fn checks_versions(self) -> bool {
        matches!(self, Gate::OncePerKey | Gate::IfVersion)
    }

    /// Whether reads also raise the highest token that the resource has seen.
    pub const fn counts_reads(self) -> bool {
        matches!(self, Gate::Token | Gate::TokenSeq | Gate::TokenTwoStep)
    }

    /// Whether this gate always prevents a duplicated write from being applied twice, however late it
    /// arrives.
    pub const fn refuses_copies(self) -> bool {
        self.checks_versions() || matches!(self, Gate::TokenSeq | Gate::TokenStrict | Gate::SameTransaction)
    }

    /// Whether an external provider, such as a payment service, can make this check. It cannot compare data
    /// versions (`IfVersion`), because only the resource knows them.
    pub const fn fits_provider(self) -> bool {
        !matches!(self, Gate::IfVersion | Gate::SameTransaction)
    }

    /// Whether the resource's check is deliberately buggy. Using such a check counts as a planted defect.
    pub const fn is_flawed(self) -> bool {
        matches!(self, Gate::TokenWritesOnly | Gate::TokenTwoStep)
    }
}
