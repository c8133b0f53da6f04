//! Deliberate flaws in the checkers, which test whether the differential tests find them.
//!
//! Each checker has a type parameter that selects its flaw. Only [`NoFlaw`], which has none, is used
//! outside of tests. This is known at compile time and costs nothing.

/// Selects the flaw of a checker.
pub trait FlawChoice {
    /// `None` for a correct checker.
    const FLAW: Option<Flaw>;

    fn has(flaw: Flaw) -> bool {
        Self::FLAW == Some(flaw)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NoFlaw;

impl FlawChoice for NoFlaw {
    const FLAW: Option<Flaw> = None;
}

/// The flaw at index `N` of [`Flaw::ALL`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mutant<const N: usize>;

impl<const N: usize> FlawChoice for Mutant<N> {
    const FLAW: Option<Flaw> = Some(Flaw::ALL[N]);
}

macro_rules! flaws {
    ($($(#[$doc:meta])* $name:ident),* $(,)?) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Flaw { $($(#[$doc])* $name),* }

        impl Flaw {
            pub const ALL: &[Flaw] = &[$(Flaw::$name),*];
        }
    };
}

flaws! {
    /// Wrongly ends a tenure when its release returns, instead of when it is called.
    EndsAtReturn,
    RefusedReleaseEnds,
    UnknownReleaseEndsNothing,
    UnknownAcquireTakes,
    /// Wrongly accepts a release by an owner that does not hold the lock.
    ForgivesReleases,
    TokenMayRepeat,
    IgnoresSecondToken,
    /// Wrongly lets the owner of a re-entrant lock take it once too often.
    OneTooDeep,
    FreedByFirstRelease,
    OnePermitTooMany,
    RefusedReleaseGivesBack,
    /// Wrongly lets an owner without a permit return one.
    ForgivesPermits,
    /// When the checker must linearize a pending call early, it wrongly picks the call that returns last
    /// instead of first.
    LatestDeadline,
    /// Wrongly assumes that calls with an unknown outcome never take effect.
    NoUnknowns,
    /// Wrongly counts the lease from the reply instead of the call.
    LeaseFromReply,
    ExtensionIgnored,
    /// Wrongly treats a release with an unknown outcome as proof that the lock was still held.
    TriedIsDone,
    /// Wrongly assumes that an owner thinks it holds the lock until its release returns.
    BelievesPastRelease,
    BelievesPastLease,
    /// Wrongly ignores the stated clock error.
    TrustsClocks,
    /// Ignores holders that released so recently that clock error may hide an overlap.
    ForgetsRecentEnds,
    IgnoresReads,
    /// Wrongly accepts only an add, and not a read, as proof that an element was in the set.
    KnownByAddOnly,
    /// Wrongly orders the reads of a set by their returns instead of their invocations.
    ReadsByReturn,
    ModesSwapped,
}
