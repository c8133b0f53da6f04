//! Computes the longest harmless fault for the lock library of a program, from the formula of its preset.

use fencepost_job::headroom_search::{HeadroomOptions, PlaceSample, formula};
use fencepost_model::{Hazard, Quantity, Span, ToleratedAmount};
use fencepost_report::program::words::time;
use fencepost_scenario::parse_advice;
use fencepost_sweep::{Catalogue, Refused};
use fencepost_try::library::{KNOWN, LockLibrary};
use fencepost_try::search::references::References;

/// Fails if no preset has this name.
pub(super) fn check_name(preset: &str) -> Result<(), Refused> {
    if KNOWN.iter().any(|library| library.preset == preset) {
        return Ok(());
    }
    Err(Refused::not_among(["preset", "presets"], preset, KNOWN.iter().map(|library| library.preset)))
}

/// The longest harmless pause, as the formula gives it from the lock's settings.
pub(super) struct PresetLimit {
    /// `None` if a pause is harmless however long it lasts.
    longest: Option<Span>,
    /// The settings, such as `redis-py with timeout = "30s"`.
    settings: String,
    /// How the library was identified, such as `recognised by its scripts`.
    reason: &'static str,
}

impl PresetLimit {
    /// Compares the computed limit with the margin that was measured for the program.
    pub fn compared(&self, safe: Span, harmful: Span) -> String {
        let PresetLimit { longest, settings, reason } = self;
        let computed = longest.map_or_else(|| "no limit".to_owned(), time);
        let text = format!("The lock's formula gives {computed} for {settings} ({reason})");
        let longest = longest.unwrap_or(Span::LONGEST);
        if safe.saturating_sub(longest).max(longest.saturating_sub(harmful)).0 <= safe.0 / 10 {
            return format!("{text}.");
        }
        format!("{text}. Trust the program: its options or its version may differ from this preset.")
    }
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
    pub fn in_references(references: &References) -> Option<SeenLock> {
        let preset = references.all().find_map(|run| run.library.as_deref());
        let library = KNOWN.into_iter().find(|library| Some(library.preset) == preset);
        let (hold, is_renewed) = references.baseline().longest_hold()?;
        Some(SeenLock { library, lease: references.baseline().longest_lease()?, hold, is_renewed })
    }
}

/// The longest harmless pause according to the formula; `None` if no preset fits.
pub(super) fn limit(
    catalogue: &Catalogue,
    SeenLock { library, lease, hold, is_renewed }: SeenLock,
    preset: Option<&str>,
) -> Option<PresetLimit> {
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
    let longest =
        tolerated(catalogue, Hazard::Pause, &format!("preset = \"{}\", {options}", library.preset), hold)?;
    Some(PresetLimit { longest, settings: format!("{} with {options}", library.preset), reason })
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
    let options = HeadroomOptions {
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

    /// For every known lock library, the formula must give a tolerated pause just under the lease. Otherwise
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
