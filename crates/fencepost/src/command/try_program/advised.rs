//! Computes the longest harmless fault for the lock library of a program, as `fencepost advise` does.

use fencepost_explore::advise::{AdviseOptions, PlaceSample, formula};
use fencepost_explore::{Catalogue, Refused};
use fencepost_model::{Hazard, Quantity, Span, ToleratedAmount};
use fencepost_scenario::parse_advice;
use fencepost_try::fault::FaultType;
use fencepost_try::library::{KNOWN, LockLibrary, recognise};
use fencepost_try::lock_search::report::AdvisedLimit;
use fencepost_try::lock_search::search::FaultFreeRun;
use fencepost_try::search::references::References;

/// Fails if no preset has this name.
pub(super) fn check_name(preset: &str) -> Result<(), Refused> {
    if KNOWN.iter().any(|library| library.preset == preset) {
        return Ok(());
    }
    Err(Refused::not_among(["preset", "presets"], preset, KNOWN.iter().map(|library| library.preset)))
}

/// A lock as a run without faults has shown it.
pub(super) struct SeenLock {
    /// `None` if its scripts are those of no known library.
    pub library: Option<LockLibrary>,
    pub lease: Span,
    pub hold: Span,
    pub is_renewed: bool,
}

impl SeenLock {
    /// `None` if the lock has no lease.
    pub fn of(calm: &FaultFreeRun) -> Option<SeenLock> {
        let (lease, hold) = (calm.locks.longest_lease()?, calm.longest_hold()?);
        Some(SeenLock {
            library: recognise(&calm.outcome.log),
            lease,
            hold,
            is_renewed: calm.judged.has_renewals(),
        })
    }

    pub fn in_references(references: &References) -> Option<SeenLock> {
        let preset = references.all().find_map(|run| run.library.as_deref());
        let library = KNOWN.into_iter().find(|library| Some(library.preset) == preset);
        let (hold, is_renewed) = references.baseline().longest_hold()?;
        Some(SeenLock { library, lease: references.baseline().longest_lease()?, hold, is_renewed })
    }
}

/// The longest harmless fault according to `advise`. `None` if no preset fits, or `advise` does not cover this
/// fault.
pub(super) fn limit(
    catalogue: &Catalogue,
    SeenLock { library, lease, hold, is_renewed }: SeenLock,
    preset: Option<&str>,
    kind: FaultType,
) -> Option<AdvisedLimit> {
    let hazard = match kind {
        FaultType::Pause => Hazard::Pause,
        FaultType::Refuse | FaultType::Silence => Hazard::Unreachable,
        _ => return None,
    };
    let (library, reason) = match preset {
        Some(preset) => {
            (*KNOWN.iter().find(|library| library.preset == preset)?, "the preset that you named")
        }
        None => (library?, "recognised by its scripts"),
    };
    // Return no prediction if the program renews its lease but the library has no automatic renewal. The
    // program then renews by hand, with a timing that the preset cannot describe.
    let renewal = if is_renewed { library.renewal? } else { "" };
    let options = format!("{} = \"{lease}\", {renewal}", library.lease);
    let options = options.trim_end_matches([',', ' ']);
    let longest = tolerated(catalogue, hazard, &format!("preset = \"{}\", {options}", library.preset), hold)?;
    Some(AdvisedLimit { longest, settings: format!("{} with {options}", library.preset), reason })
}

/// Computes the longest tolerated fault from the library preset's formula, for a lock that is held for
/// `hold`. `Some(None)` means that any duration is tolerated.
fn tolerated(catalogue: &Catalogue, hazard: Hazard, lock: &str, hold: Span) -> Option<Option<Span>> {
    let text = format!(
        "lock = {{ {lock} }}\n\
         [environment]\nround-trip = {{ max = \"1ms\" }}\nholds = {{ max = \"{hold}\" }}\n"
    );
    let no_log = |_: &str| Err("there is no log".to_owned());
    let advice = parse_advice("try.toml", &text, &catalogue.vocabulary(), &no_log).ok()?;
    let options = AdviseOptions {
        runtime: crate::command::shared_args::runtime(None).ok()?,
        jobs: None,
        places: PlaceSample::All,
    };
    match formula(catalogue, &advice, hazard, options).ok()??.limit {
        ToleratedAmount::Nothing => Some(Some(Span::ZERO)),
        ToleratedAmount::UpTo(Quantity::Span(longest)) => Some(Some(longest)),
        ToleratedAmount::UpTo(_) => None,
        ToleratedAmount::Everything => Some(None),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// For every known lock library, `advise` must compute a tolerated pause just under the lease. Otherwise
    /// the report of `fencepost try` would silently omit this prediction.
    #[test]
    fn a_pause_is_tolerated_for_the_rest_of_the_lease() {
        let catalogue = crate::catalogue();
        for library in KNOWN {
            let lock = format!("preset = \"{}\", {} = \"30s\"", library.preset, library.lease);
            let longest = tolerated(&catalogue, Hazard::Pause, &lock, Span::from_secs(1)).flatten();
            let is_right = longest.is_some_and(|it| (28..=29).contains(&(it.0 / 1_000_000_000)));
            assert!(is_right, "{}: {longest:?}", library.preset);
            let Some(renewal) = library.renewal else { continue };
            // Holding the lock for 45 s with a 30 s lease needs renewals, so a long store outage must be
            // harmful.
            let lock = format!("{lock}, {renewal}").trim_end_matches([',', ' ']).to_owned();
            let longest = tolerated(&catalogue, Hazard::Unreachable, &lock, Span::from_secs(45)).flatten();
            assert!(longest.is_some_and(|it| it < Span::from_secs(30)), "{lock}: {longest:?}");
        }
    }
}
