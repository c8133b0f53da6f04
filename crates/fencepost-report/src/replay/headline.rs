//! The most important result of a run, as a headline.

use fencepost_model::{Evidence, Judgement, Site, UseCase, Verdict, Violation, property_name};

/// The most severe kinds of violations, worst first. All others follow in the order of the report.
const BY_SEVERITY: [&str; 5] = [
    property_name::NO_LOST_UPDATE,
    property_name::EXCLUSIVE_EFFECT,
    property_name::STABLE_READ,
    property_name::EXCLUSIVE_GRANT,
    property_name::EXCLUSIVE_BELIEF,
];

/// Returns the first violation of the most severe kind, with its property.
pub(super) fn most_severe(judgement: &Judgement) -> Option<(&'static str, &Violation)> {
    most_severe_of(judgement, |_| true)
}

/// Like [`most_severe`], among the wanted properties.
pub(super) fn most_severe_of(
    judgement: &Judgement,
    is_wanted: impl Fn(&str) -> bool,
) -> Option<(&'static str, &Violation)> {
    let rank =
        |property: &str| BY_SEVERITY.iter().position(|known| *known == property).unwrap_or(BY_SEVERITY.len());
    let broken = judgement
        .properties
        .iter()
        .filter(|report| report.verdict.is_violated() && is_wanted(report.property));
    let worst = broken.min_by_key(|report| rank(report.property))?;
    Some((worst.property, worst.verdict.violations().first()?))
}

pub(super) fn headline(judgement: &Judgement, use_case: Option<UseCase>) -> String {
    if let Some((property, violation)) = most_severe(judgement) {
        let loss = use_case.and_then(|use_case| use_case.loss(property));
        return match loss {
            Some(loss) => loss.sentence[..1].to_uppercase() + &loss.sentence[1..],
            None => violation_headline(property, &violation.evidence).to_owned(),
        };
    }
    match judgement.properties.iter().any(|report| matches!(report.verdict, Verdict::Unclear(_))) {
        true => "Nothing went wrong, but the run does not answer every question".to_owned(),
        false => "Nothing went wrong in this run".to_owned(),
    }
}

/// Describes a violation in a few words.
pub(super) fn in_short<'a>(property: &'a str, violation: &Violation) -> &'a str {
    match violation.evidence {
        Evidence::LostUpdate { site: Site::Provider, .. } => "a job was done twice",
        _ => property_name::plain_description(property),
    }
}

fn violation_headline<'a>(property: &'a str, evidence: &Evidence) -> &'a str {
    let at_provider = matches!(
        evidence,
        Evidence::LostUpdate { site: Site::Provider, .. } | Evidence::Inversion { site: Site::Provider, .. }
    );
    match property {
        property_name::NO_LOST_UPDATE if at_provider => "A job was done twice",
        property_name::NO_LOST_UPDATE => "An update was lost",
        property_name::EXCLUSIVE_EFFECT if at_provider => "A job was done after the lock had been lost",
        property_name::EXCLUSIVE_EFFECT => "A write went through after the lock had been lost",
        property_name::EXCLUSIVE_GRANT => "The lock was given to two clients at once",
        property_name::EXCLUSIVE_BELIEF => "Mutual exclusion was violated: two clients held the lock",
        property_name::CAPACITY => "More clients held a permit than the semaphore has",
        property_name::STABLE_READ => "The data changed while a client read it",
        property_name::FENCING => "A newer holder did not get a larger token",
        property_name::OWNERSHIP => "A client released a lock that was not its own",
        property_name::TRUTHFUL => "The lock gave a false answer",
        property_name::PROGRESS => "Nobody could get the lock any more",
        property_name::AVAILABLE => "Nobody got the lock although nobody used it",
        property_name::KEEPS_SERVING => "Nobody got the lock although enough servers worked",
        property_name::USABLE_LEASE => "Too little of a lease was left to work with",
        property_name::KEEPS_RENEWING => "The lock stopped renewing a lease",
        property_name::BOUNDED_HOLD => "A hung worker kept the lock",
        property_name::LEASE_EXPIRES => "The lock stayed taken far beyond its lease",
        property_name::DEADLOCK_FREE => "Clients waited for each other and could not go on",
        property_name::REENTRANT => "The lock miscounted how often it was taken",
        property_name::FAIR => "A client jumped the queue",
        property_name::WELL_BEHAVED => "The lock's own code failed",
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing;

    #[test]
    fn damage_comes_before_what_led_to_it() {
        let mut judgement = testing::judgement();
        assert_eq!(headline(&judgement, None), "A write went through after the lock had been lost");
        judgement.properties.retain(|report| report.property == property_name::EXCLUSIVE_BELIEF);
        assert_eq!(headline(&judgement, None), "Mutual exclusion was violated: two clients held the lock");
        judgement.properties.clear();
        assert_eq!(headline(&judgement, None), "Nothing went wrong in this run");
    }
}
