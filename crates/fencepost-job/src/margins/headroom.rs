//! Computes the headroom: the tolerated amount of a hazard, minus the user's amount.

use crate::missing::MissingFigure;
use fencepost_explore::tolerance::amount;
use fencepost_model::{Hazard, ToleratedAmount};
use serde::{Deserialize, Serialize};

/// The amount of a hazard that did no harm in simulation: nanoseconds, parts per million or a count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MeasuredTolerance {
    /// The hazard does not apply to this lock.
    NotTried,
    /// No amount that was tried did harm.
    Everything { tried: u64 },
    /// The smallest amount that was tried did harm.
    Nothing,
    /// Safe up to `safe`, harmful at `breaks` and above.
    UpTo { safe: u64, breaks: u64 },
    /// The longest wait for the lock after its holder died, in nanoseconds.
    Within(u64),
    /// The lock of a dead holder never became free.
    Never,
}

impl MeasuredTolerance {
    /// The largest amount that is known to be safe.
    pub(crate) fn safe(self) -> u64 {
        match self {
            MeasuredTolerance::NotTried => u64::MAX,
            MeasuredTolerance::Everything { tried } => tried,
            MeasuredTolerance::Nothing | MeasuredTolerance::Never => 0,
            MeasuredTolerance::UpTo { safe, .. } | MeasuredTolerance::Within(safe) => safe,
        }
    }
}

/// The headroom of a lock for one hazard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Headroom {
    /// The headroom depends on a figure that the advice file leaves out.
    NotKnown(MissingFigure),
    /// The lock breaks even without any fault.
    BrokenAnyway,
    /// The file gives no amount for the hazard.
    NotAsked,
    /// The hazard does not apply to this lock.
    NotTried,
    /// No amount that was tried does harm.
    Unlimited,
    /// Simulating this hazard by itself did no harm, but the lock's tolerance formula does not guarantee that
    /// any amount is safe.
    NotPromised,
    /// The hazard could grow by this much without doing harm.
    Left(u64),
    /// The user's amount exceeds the tolerance by this much.
    Short(u64),
    /// Any amount of the hazard does harm.
    None,
}

impl Headroom {
    /// Orders headroom from worst to best: 0 for too little, 1 for uncertain, 2 for sufficient.
    pub(crate) const fn rank(self) -> u8 {
        match self {
            Headroom::Short(_) | Headroom::None | Headroom::BrokenAnyway => 0,
            Headroom::NotPromised | Headroom::NotKnown(_) => 1,
            Headroom::NotAsked | Headroom::NotTried | Headroom::Unlimited | Headroom::Left(_) => 2,
        }
    }

    /// Orders headroom of the same rank.
    pub(crate) fn size(self) -> i128 {
        match self {
            Headroom::None | Headroom::BrokenAnyway => i128::MIN,
            Headroom::Short(by) => -i128::from(by),
            Headroom::Left(left) => left.into(),
            _ => i128::MAX,
        }
    }
}

/// Computes the headroom between the measured tolerance and the user's amount. `limit` is the tolerance
/// according to the lock's formula, and `agreement` says how the two tolerances compare.
pub(crate) fn headroom(
    measured: MeasuredTolerance,
    limit: Option<ToleratedAmount>,
    agreement: Agreement,
    user_amount: Option<u64>,
) -> Headroom {
    match (measured, user_amount) {
        (MeasuredTolerance::NotTried, _) => Headroom::NotTried,
        (MeasuredTolerance::UpTo { safe, .. }, Some(user_amount))
            if agreement == Agreement::NotShown && user_amount > safe =>
        {
            Headroom::Short(user_amount - safe)
        }
        _ if agreement == Agreement::NotShown => Headroom::NotPromised,
        (MeasuredTolerance::Never | MeasuredTolerance::Nothing, _) => Headroom::None,
        (MeasuredTolerance::UpTo { safe, .. }, _) if safe == 0 || limit == Some(ToleratedAmount::Nothing) => {
            Headroom::None
        }
        (MeasuredTolerance::Everything { .. }, _) => Headroom::Unlimited,
        (MeasuredTolerance::UpTo { .. } | MeasuredTolerance::Within(_), None) => Headroom::NotAsked,
        (MeasuredTolerance::UpTo { safe, .. }, Some(user_amount)) if user_amount <= safe => {
            Headroom::Left(safe - user_amount)
        }
        (MeasuredTolerance::UpTo { safe, .. }, Some(user_amount)) => Headroom::Short(user_amount - safe),
        (MeasuredTolerance::Within(_), Some(_)) => Headroom::NotAsked,
    }
}

/// How the tolerance from the lock's formula compares with the one that the search measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Agreement {
    /// The lock has no tolerance formula for this hazard, or the search measured nothing.
    NoFormula,
    /// Formula and search give the same tolerance, within the accuracy of the search.
    Agree,
    /// The lock's formula says that no amount is safe, but the search found no harm. The search injects one
    /// fault at a time, and the harm needs two.
    NotShown,
    /// The search found harm where the formula promises none. This is a bug in fencepost.
    TooStrong,
    /// The lock's formula gives a clearly smaller tolerance than the search measured. This is a bug in
    /// fencepost.
    TooWeak,
}

/// Caps the measured tolerance at the limit that the formula gives.
pub(crate) fn capped_at_formula(
    limit: Option<ToleratedAmount>,
    measured: MeasuredTolerance,
) -> MeasuredTolerance {
    let Some(ToleratedAmount::UpTo(limit)) = limit else { return measured };
    let limit = amount(limit);
    match measured {
        MeasuredTolerance::Everything { tried } => {
            MeasuredTolerance::UpTo { safe: limit, breaks: limit.max(tried) }
        }
        MeasuredTolerance::UpTo { safe, breaks } if safe > limit => {
            MeasuredTolerance::UpTo { safe: limit, breaks }
        }
        measured => measured,
    }
}

/// Compares the measured tolerance with the one from the lock's formula, which it may exceed by `slack`.
pub(crate) fn agreement(
    hazard: Hazard,
    limit: Option<ToleratedAmount>,
    measured: MeasuredTolerance,
    slack: u64,
) -> Agreement {
    let Some(limit) = limit else { return Agreement::NoFormula };
    if measured == MeasuredTolerance::NotTried {
        return Agreement::NoFormula;
    }
    if hazard == Hazard::Death {
        return death(limit, measured, slack);
    }
    match (limit, measured) {
        (ToleratedAmount::Everything, MeasuredTolerance::Everything { .. }) => Agreement::Agree,
        (ToleratedAmount::Everything, _) => Agreement::TooStrong,
        (ToleratedAmount::Nothing, MeasuredTolerance::Everything { .. }) => Agreement::NotShown,
        (ToleratedAmount::Nothing, MeasuredTolerance::UpTo { safe, .. }) if safe > slack => {
            Agreement::NotShown
        }
        (ToleratedAmount::Nothing, _) => Agreement::Agree,
        (ToleratedAmount::UpTo(limit), measured) => {
            let limit = amount(limit);
            match measured {
                MeasuredTolerance::Everything { tried } if tried <= limit.saturating_add(slack) => {
                    Agreement::Agree
                }
                MeasuredTolerance::Everything { .. } => Agreement::TooWeak,
                MeasuredTolerance::UpTo { breaks, .. } if breaks < limit => Agreement::TooStrong,
                MeasuredTolerance::UpTo { safe, .. } if safe > limit.saturating_add(slack) => {
                    Agreement::TooWeak
                }
                MeasuredTolerance::UpTo { .. } => Agreement::Agree,
                _ if limit == 0 => Agreement::Agree,
                _ => Agreement::TooStrong,
            }
        }
    }
}

/// Compares the measured wait for a dead holder's lock with the formula's. The formula is an upper bound, so
/// the measured wait may be shorter.
fn death(limit: ToleratedAmount, measured: MeasuredTolerance, slack: u64) -> Agreement {
    match (limit, measured) {
        (ToleratedAmount::Nothing, MeasuredTolerance::Never) => Agreement::Agree,
        (ToleratedAmount::UpTo(limit), MeasuredTolerance::Within(longest)) => match amount(limit) {
            limit if longest > limit => Agreement::TooStrong,
            limit if longest.saturating_add(slack) < limit => Agreement::TooWeak,
            _ => Agreement::Agree,
        },
        // The lock's formula says that a holder's death does harm, but simulation showed none. The harm needs
        // several clients racing to take over the lock.
        (ToleratedAmount::Nothing, _) => Agreement::NotShown,
        _ => Agreement::TooStrong,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fencepost_model::{Quantity, Span};

    const fn up_to(millis: u64) -> MeasuredTolerance {
        MeasuredTolerance::UpTo { safe: millis * 1_000_000, breaks: (millis + 1) * 1_000_000 }
    }

    fn of_pause(limit: ToleratedAmount, measured: MeasuredTolerance) -> Agreement {
        agreement(Hazard::Pause, Some(limit), measured, 100_000_000)
    }

    fn limit(millis: u64) -> ToleratedAmount {
        ToleratedAmount::UpTo(Quantity::Span(Span::from_millis(millis)))
    }

    #[test]
    fn a_formula_that_promises_too_much_is_reported() {
        assert_eq!(of_pause(limit(2_000), up_to(2_050)), Agreement::Agree);
        assert_eq!(of_pause(limit(2_000), up_to(2_000)), Agreement::Agree);
        assert_eq!(of_pause(limit(2_000), up_to(1_900)), Agreement::TooStrong);
        assert_eq!(of_pause(limit(2_000), MeasuredTolerance::Nothing), Agreement::TooStrong);
        assert_eq!(of_pause(ToleratedAmount::Everything, up_to(2_000)), Agreement::TooStrong);
    }

    #[test]
    fn a_formula_that_promises_too_little_is_reported() {
        assert_eq!(of_pause(limit(2_000), up_to(2_200)), Agreement::TooWeak);
        let tried = MeasuredTolerance::Everything { tried: 4_000_000_000 };
        assert_eq!(of_pause(limit(2_000), tried), Agreement::TooWeak);
        assert_eq!(of_pause(ToleratedAmount::Nothing, tried), Agreement::NotShown);
        assert_eq!(of_pause(ToleratedAmount::Nothing, up_to(5)), Agreement::Agree);
    }

    #[test]
    fn a_take_over_may_be_faster_and_never_slower() {
        let within = |millis: u64| MeasuredTolerance::Within(millis * 1_000_000);
        let of_death = |limit, measured| agreement(Hazard::Death, Some(limit), measured, 100_000_000);
        assert_eq!(of_death(limit(2_000), within(1_950)), Agreement::Agree);
        assert_eq!(of_death(limit(2_000), within(2_001)), Agreement::TooStrong);
        assert_eq!(of_death(limit(2_000), within(1_000)), Agreement::TooWeak);
        assert_eq!(of_death(ToleratedAmount::Nothing, MeasuredTolerance::Never), Agreement::Agree);
        assert_eq!(of_death(limit(2_000), MeasuredTolerance::Never), Agreement::TooStrong);
    }

    /// Formula and search agree if harm begins exactly at the promised limit, but not a nanosecond earlier.
    #[test]
    fn a_promise_is_kept_up_to_its_last_nanosecond() {
        let to = |safe, breaks| MeasuredTolerance::UpTo { safe, breaks };
        assert_eq!(of_pause(limit(2_000), to(1_999_999_999, 2_000_000_000)), Agreement::Agree);
        assert_eq!(of_pause(limit(2_000), to(1_999_999_998, 1_999_999_999)), Agreement::TooStrong);
        assert_eq!(of_pause(limit(2_000), to(2_100_000_000, 2_100_000_001)), Agreement::Agree);
        assert_eq!(of_pause(limit(2_000), to(2_100_000_001, 2_100_000_002)), Agreement::TooWeak);
    }

    #[test]
    fn the_smaller_value_counts() {
        let to = |safe, breaks| MeasuredTolerance::UpTo { safe, breaks };
        let second = 1_000_000_000;
        let of = |measured| capped_at_formula(Some(limit(2_000)), measured);
        assert_eq!(of(MeasuredTolerance::Everything { tried: 4 * second }), to(2 * second, 4 * second));
        assert_eq!(of(to(3 * second, 4 * second)), to(2 * second, 4 * second));
        assert_eq!(of(to(second, 3 * second)), to(second, 3 * second), "the search found less");
        assert_eq!(of(MeasuredTolerance::Nothing), MeasuredTolerance::Nothing);
        let all = MeasuredTolerance::Everything { tried: second };
        assert_eq!(capped_at_formula(Some(ToleratedAmount::Everything), all), all);
    }

    #[test]
    fn headroom_is_the_tolerance_minus_the_users_amount() {
        let left = |measured, user_amount| headroom(measured, None, Agreement::Agree, user_amount);
        assert_eq!(left(up_to(2_000), Some(500_000_000)), Headroom::Left(1_500_000_000));
        assert_eq!(left(up_to(2_000), Some(2_500_000_000)), Headroom::Short(500_000_000));
        assert_eq!(left(up_to(2_000), Some(2_000_000_000)), Headroom::Left(0), "just enough");
        assert_eq!(left(up_to(2_000), None), Headroom::NotAsked);
        assert_eq!(left(up_to(0), None), Headroom::None);
        assert_eq!(left(MeasuredTolerance::NotTried, Some(1)), Headroom::NotTried);
        let nothing =
            |agreement| headroom(up_to(2_000), Some(ToleratedAmount::Nothing), agreement, Some(500_000_000));
        assert_eq!(nothing(Agreement::Agree), Headroom::None);
        assert_eq!(nothing(Agreement::NotShown), Headroom::NotPromised);
    }
}
