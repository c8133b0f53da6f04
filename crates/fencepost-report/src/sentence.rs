//! Turns evidence into sentences. All other reports take their wording from here.

mod caller;
mod protocol;
mod use_cases;

pub(crate) use protocol::log_change;

use crate::assumption_text;
use fencepost_model::{
    Call, Evidence, Finding, Instant, LeaseFlaw, LockId, OpTag, Outcome, OwnerId, ProgramFailure, Refusal,
    Roster, Site, Span, Standing, TenureId, UnclearReason, Violation, property_name,
};

/// Describes a violation in a sentence without a full stop: who did what, when and for how long.
pub fn violation(property: &str, violation: &Violation, roster: &Roster) -> String {
    let facts = facts(property, violation, roster);
    match roster.use_case.and_then(|use_case| use_case.loss(property)) {
        Some(loss) => format!("{}: {facts}", loss.sentence),
        None => facts,
    }
}

fn facts(property: &str, violation: &Violation, roster: &Roster) -> String {
    if let Some(sentence) = use_cases::sentence(property, &violation.evidence, roster) {
        return sentence;
    }
    match &violation.evidence {
        overlap @ Evidence::Overlap { .. } => overlap_sentence(property, overlap, roster),
        Evidence::Inversion { site, lock, late, older, early, newer, early_at } => {
            let (lock, late, early) = (roster.lock(*lock), who(late, roster), who(early, roster));
            let after = violation.at.since(*early_at).in_seconds();
            let (older, newer) = (older.0, newer.0);
            let since = format!("{after} after {early} (turn #{newer}), a newer holder of `{lock}`,");
            match site {
                Site::Resource => {
                    format!("a write of {late} (turn #{older}) was accepted {since} had read or written")
                }
                Site::Provider => {
                    format!("the provider did a job for {late} (turn #{older}) {since} had a job done")
                }
            }
        }
        token @ Evidence::Token { .. } => token_sentence(token, roster),
        Evidence::LostUpdate { site, lock, parent, first, first_tenure, second, second_tenure } => {
            let (lock, first, second) = (roster.lock(*lock), who(first, roster), who(second, roster));
            let (one, other) = (first_tenure.0, second_tenure.0);
            if *site == Site::Provider {
                return format!(
                    "the provider did the same job twice: for {first} (turn #{one} of `{lock}`) and for {second} \
                     (turn #{other})"
                );
            }
            format!(
                "{first} (turn #{one}) and {second} (turn #{other}) both changed version {parent} of the data \
                 under `{lock}`, so the update of {first} was lost"
            )
        }
        Evidence::Foreign { lock, tenure, owner, by, ended } => {
            let (lock, owner, by) = (roster.lock(*lock), roster.owner_label(*owner), who(by, roster));
            let touched = if *ended { "ended" } else { "extended" };
            format!("{by} {touched} turn #{} of `{lock}`, which belonged to {owner}", tenure.0)
        }
        Evidence::FalseReply { lock, tag, call, outcome, since } => {
            let (lock, whose, since) = (roster.lock(*lock), who(tag, roster), since.in_seconds());
            let (call, (reply, truth)) = (call_name(*call), false_reply(outcome));
            format!("{whose}'s {call} of `{lock}` (started at {since}) {reply}, but {truth}")
        }
        Evidence::Misbehaviour { finding: Finding::ProgramFailed(failure), .. } => program_failure(failure),
        Evidence::Misbehaviour { owner, finding: found } => {
            let caller = owner.map(|owner| format!(", called by {}", roster.owner_label(owner)));
            format!("the lock's code {}{}{}", finding(found), caller.unwrap_or_default(), replacement(found))
        }
        Evidence::Overtaken { lock, tenure, owner, overtaken } => format!(
            "{} got `{}` (turn #{}), although {} had waited longer",
            roster.owner_label(*owner),
            roster.lock(*lock),
            tenure.0,
            roster.owner_label(overtaken.owner)
        ),
        Evidence::Unbalanced { tenure, owner, holds: 0 } => format!(
            "{} released turn #{} as often as it had acquired it, and still holds it",
            roster.owner_label(*owner),
            tenure.0
        ),
        Evidence::Unbalanced { tenure, owner, holds } => format!(
            "{} had acquired turn #{} {holds} times, but the service counted another number",
            roster.owner_label(*owner),
            tenure.0
        ),
        Evidence::Lease { lock, tenure, owner, flaw, since } => {
            let held = format!("`{}` (turn #{})", roster.lock(*lock), tenure.0);
            flawed_lease(*flaw, roster.owner_label(*owner), &held, violation.at.since(*since))
        }
        Evidence::Caller { call, .. } => caller::sentence(violation, call_name(*call), roster),
        Evidence::Protocol { node, flaw } => format!("{} {}", roster.process(*node), protocol::flaw(*flaw)),
        Evidence::Invariant { node, failure } => format!(
            "the invariant failed after a report of {}: {}",
            roster.process(*node),
            crate::width::one_line(failure)
        ),
        Evidence::Disagreement { first, second, how, at } => {
            format!("{} and {} {how} {at}", roster.process(*first), roster.process(*second))
        }
        Evidence::DeadHolder { .. } | Evidence::Orphan { .. } if property == property_name::LEASE_EXPIRES => {
            overstay(violation, roster)
        }
        stuck => no_progress(stuck, roster),
    }
}

/// Describes a lock that stayed taken far beyond its lease.
fn overstay(violation: &Violation, roster: &Roster) -> String {
    let (lock, owner, since, lease, how) = match violation.evidence {
        Evidence::DeadHolder { lock, owner, since, bound, .. } => (lock, owner, since, bound, "died"),
        Evidence::Orphan { lock, owner, since, bound, .. } => (lock, owner, since, bound, "stopped using it"),
        _ => return String::new(),
    };
    let (lock, owner) = (roster.lock(lock), roster.owner_label(owner));
    let [stayed, lease] = [violation.at.since(since), lease].map(crate::formatting::in_words);
    format!("`{lock}` stayed taken for {stayed} after {owner} had {how}, although its lease is {lease}")
}

fn flawed_lease(flaw: LeaseFlaw, owner: &str, lock: &str, after: Span) -> String {
    let after = after.in_seconds();
    match flaw {
        LeaseFlaw::Expired => format!("{owner} got {lock} with a lease that had already ended"),
        LeaseFlaw::Short => format!("{owner} got a lease on {lock} of which only {after} were left"),
        LeaseFlaw::NotRenewed => format!(
            "{owner} lost {lock} while it worked, although no fault was long enough to prevent renewal"
        ),
        LeaseFlaw::EndedEarly => format!("{owner} lost {lock} after {after} of its work"),
        LeaseFlaw::OutlivedWork => format!("{owner} still had {lock} after its work had hung for {after}"),
    }
}

/// Describes two owners that were granted the lock, or thought they held it, at the same time.
fn overlap_sentence(property: &str, evidence: &Evidence, roster: &Roster) -> String {
    let Evidence::Overlap { lock, first_owner, second_owner, from, until, .. } = evidence else {
        return String::new();
    };
    let (lock, first, second) =
        (roster.lock(*lock), roster.owner_label(*first_owner), roster.owner_label(*second_owner));
    let began = from.in_seconds();
    let time = match until {
        Some(until) if until.since(*from) < Span::from_millis(1) => {
            format!("for less than 1 ms (at {began})")
        }
        Some(until) => format!("for {} ({began} to {})", until.since(*from).in_seconds(), until.in_seconds()),
        None => format!("from {began} to the end of the run"),
    };
    if property == property_name::EXCLUSIVE_GRANT && first_owner == second_owner {
        format!("{first} had two grants of `{lock}` at the same time {time}")
    } else if property == property_name::EXCLUSIVE_GRANT {
        format!("`{lock}` was granted to {first} and to {second} at the same time {time}")
    } else if *until == Some(*from) {
        format!("{second} got `{lock}` at {began}, while {first} still thought that it held it")
    } else {
        format!("{first} and {second} both thought that they held `{lock}` {time}")
    }
}

fn token_sentence(evidence: &Evidence, roster: &Roster) -> String {
    let Evidence::Token { lock, tenure, owner, token, before, before_token } = evidence else {
        return String::new();
    };
    let (owner, lock, number) = (roster.owner_label(*owner), roster.lock(*lock), tenure.0);
    if tenure == before {
        return format!("{owner} got two tokens, {before_token} and {token}, for turn #{number} of `{lock}`");
    }
    let before = before.0;
    format!(
        "{owner} got token {token} for turn #{number} of `{lock}`, but turn #{before} before it had token \
         {before_token}"
    )
}

/// Describes a lock that was not handed over, not freed, or deadlocked.
fn no_progress(evidence: &Evidence, roster: &Roster) -> String {
    let time = |since: &Instant, bound: &Span| {
        format!("for more than {}, from {} on", bound.in_seconds(), since.in_seconds())
    };
    match evidence {
        Evidence::NoHandOver { lock, since, bound } => {
            format!(
                "`{}` was free, but nobody who asked for it got it {}",
                roster.lock(*lock),
                time(since, bound)
            )
        }
        Evidence::Blocked { lock, kept_for, since, bound } => {
            let kept =
                kept_for.map(|owner| format!("; the service kept it for {}", roster.owner_label(owner)));
            let (lock, time, kept) = (roster.lock(*lock), time(since, bound), kept.unwrap_or_default());
            format!("nobody used `{lock}` and everything worked, but nobody got it {time}{kept}")
        }
        Evidence::Outage { lock, since, lasted, .. } => {
            let (lock, lasted, since) = (roster.lock(*lock), lasted.in_seconds(), since.in_seconds());
            format!(
                "nobody got `{lock}` for at least {lasted}, from {since} on, although enough servers were healthy and connected"
            )
        }
        Evidence::DeadHolder { lock, tenure, owner, since, bound } => {
            format!("{}, which was dead, {}", kept(*lock, *tenure, *owner, roster), time(since, bound))
        }
        Evidence::Orphan { lock, tenure, owner, since, bound } => {
            format!("{}, which did not use it, {}", kept(*lock, *tenure, *owner, roster), time(since, bound))
        }
        Evidence::Cycle { owners, since, bound } if owners.len() == 1 => {
            format!("{} waited for a lock that it held itself {}", names(owners, roster), time(since, bound))
        }
        Evidence::Cycle { owners, since, bound } => {
            format!("{} waited for each other {}", names(owners, roster), time(since, bound))
        }
        _ => String::new(),
    }
}

fn kept(lock: LockId, tenure: TenureId, owner: OwnerId, roster: &Roster) -> String {
    format!("the service kept `{}` for {} (turn #{})", roster.lock(lock), roster.owner_label(owner), tenure.0)
}

/// Returns two phrases for a false reply: what the owner was told, and what was actually true.
fn false_reply(outcome: &Outcome) -> (&'static str, &'static str) {
    match outcome {
        Outcome::Granted { .. } => ("returned \"granted\"", "it did not hold the lock"),
        Outcome::Extended { .. } => ("returned \"extended\"", "its lease was not extended"),
        Outcome::Counted { .. } | Outcome::CountedWithToken { .. } => {
            ("returned a number of holds", "the service counted another number")
        }
        Outcome::Released => ("returned \"released\"", "its lock was not released during the call"),
        Outcome::NotHeld => ("returned \"not held\"", "it held the lock during the whole call"),
        Outcome::Free => ("returned \"free\"", "somebody held the lock during the whole call"),
        Outcome::Held { by_me: true } => ("returned \"held by you\"", "it did not hold the lock"),
        Outcome::Held { by_me: false } => ("returned \"held\"", "nobody held it during the call"),
        Outcome::Refused { reason: Refusal::Held } => {
            ("was refused as \"held\"", "nobody held it during the call")
        }
        Outcome::Refused { .. } | Outcome::Unknown => ("got an answer", "that was false"),
    }
}

fn call_name(call: Call) -> &'static str {
    match call {
        Call::Acquire => "acquire",
        Call::Extend => "extension",
        Call::Release => "release",
        Call::Status => "status call",
        Call::Enter => "nested acquire",
        Call::Leave => "nested release",
    }
}

/// Joins the names of owners: `c1.1, c2.1 and c3.1`.
fn names(owners: &[OwnerId], roster: &Roster) -> String {
    crate::formatting::list(owners.iter().map(|owner| roster.owner_label(*owner)))
}

fn who<'a>(tag: &OpTag, roster: &'a Roster) -> &'a str {
    roster.owner_label(tag.owner)
}

/// Describes a misbehaviour such as a panic or a hang, to complete the sentence "the lock's code …".
pub fn finding(finding: &Finding) -> String {
    match finding {
        Finding::Panicked(message) => format!("panicked: {}", one_line(message)),
        Finding::Spun => "looped without letting time pass".to_owned(),
        Finding::Flooded(what) => format!("used up the run's budget of {}", one_line(what)),
        Finding::NeverReturned(call) => format!("never returned from {}", one_line(call)),
        Finding::ServerPanicked(message) => format!("made a server panic: {}", one_line(message)),
        Finding::Hung => "did not return for 10 s".to_owned(),
        Finding::EndedProcess(how) => format!("ended the process that ran it: {}", one_line(how)),
        Finding::CalledTokio => "used tokio".to_owned(),
        Finding::StartedThread => "tried to start a thread".to_owned(),
        Finding::SleptInRealTime => "used `std::thread::sleep`".to_owned(),
        Finding::ProgramFailed(failure) => format!("failed: {}", program_failure(failure)),
    }
}

fn program_failure(failure: &ProgramFailure) -> String {
    let lines: Vec<String> = failure.last_lines.iter().map(|line| one_line(line)).collect();
    match &lines[..] {
        [] => format!("{}. It logged nothing", one_line(&failure.what)),
        lines => format!("{}. Last lines: `{}`", one_line(&failure.what), lines.join("`, `")),
    }
}

/// A further sentence that names the replacement for a call that cannot work in a run. Empty for other findings.
const fn replacement(finding: &Finding) -> &'static str {
    match finding {
        Finding::CalledTokio => {
            ". Only a service of `fencepost-io` runs on tokio. Otherwise wait with `env.sleep`, start tasks with \
             `env.spawn`, and reach the servers through the client that your lock is given"
        }
        Finding::StartedThread => {
            ". A run has one thread. Wait with `env.sleep` and start tasks with `env.spawn`. On tokio, use \
             `fencepost_io::fs` in place of `tokio::fs`, and `spawn` in place of `spawn_blocking`. If a crate \
             uses `futures-timer`, patch that as the template `redis-crate` shows"
        }
        Finding::SleptInRealTime => {
            ". No virtual time passes in that. Write `env.sleep(span).await`, or use a timer of your server or of tokio"
        }
        _ => "",
    }
}

/// Says whether the lock promises to prevent a violation, and which of its assumptions did not
/// hold. No full stop.
pub fn standing(standing: &Standing) -> String {
    match standing {
        Standing::Inside => {
            "this lock guarantees that this cannot happen, and everything that it assumes was true".to_owned()
        }
        Standing::NotClaimed => "this lock gives no guarantee against that".to_owned(),
        Standing::Outside(exceeded) => {
            format!("{}; this lock does not protect against that", assumption_text::exceeded(exceeded))
        }
    }
}

/// Says why a property could not be judged. No full stop.
pub fn why(why: &UnclearReason) -> String {
    match why {
        UnclearReason::TailCutShort => {
            "the run used up its budget before its end; raise `budget.steps`".to_owned()
        }
        UnclearReason::NobodyAsked => "nobody asked for the lock at the end of the run".to_owned(),
        UnclearReason::CheckerPanicked(message) => format!("the checker panicked: {}", one_line(message)),
        UnclearReason::ProgramFailed(failure) => program_failure(failure),
        UnclearReason::NotPossible(what) => format!("a real system cannot be given {}", one_line(what)),
        UnclearReason::NotSimulated(reason) => reason.clone(),
        UnclearReason::NotInstalled { program, command } => {
            format!("`{}` is missing; install it with `{}`", one_line(program), one_line(command))
        }
        UnclearReason::NoContention => {
            "no running client asked for the lock while another held it; use more clients or longer work"
                .to_owned()
        }
        UnclearReason::NoHandOver => "the lock never passed from one client to another".to_owned(),
    }
}

/// Makes untrusted text safe to print on one line, and limits its length.
fn one_line(text: &str) -> String {
    const LONGEST: usize = 200;
    let shown: String = text.chars().take(LONGEST).map(|c| if c.is_control() { ' ' } else { c }).collect();
    if text.chars().nth(LONGEST).is_some() { shown + "…" } else { shown }
}

/// Returns the owners that a violation's evidence names.
pub(crate) fn owners(evidence: &Evidence) -> Vec<OwnerId> {
    let mut owners = match evidence {
        Evidence::Overlap { first_owner, second_owner, .. } => vec![*first_owner, *second_owner],
        Evidence::Inversion { late, early, .. } => vec![late.owner, early.owner],
        Evidence::Blocked { kept_for, .. } => kept_for.iter().copied().collect(),
        Evidence::Token { owner, .. }
        | Evidence::Lease { owner, .. }
        | Evidence::Outage { owner, .. }
        | Evidence::Caller { owner, .. }
        | Evidence::DeadHolder { owner, .. }
        | Evidence::Orphan { owner, .. }
        | Evidence::HalfDone { owner, .. }
        | Evidence::Unbalanced { owner, .. } => vec![*owner],
        Evidence::Foreign { owner, by, .. } => vec![*owner, by.owner],
        Evidence::FalseReply { tag, .. } => vec![tag.owner],
        Evidence::Cycle { owners, .. } | Evidence::OverCapacity { owners, .. } => owners.clone(),
        Evidence::ChangedRead { reader, writer, .. } => vec![*reader, *writer],
        Evidence::LostUpdate { first, second, .. } => vec![first.owner, second.owner],
        Evidence::Misbehaviour { owner, .. } => owner.iter().copied().collect(),
        Evidence::NoHandOver { .. }
        | Evidence::MissedJob { .. }
        | Evidence::Disagreement { .. }
        | Evidence::Protocol { .. }
        | Evidence::Invariant { .. } => Vec::new(),
        Evidence::Overtaken { owner, overtaken, .. } => vec![overtaken.owner, *owner],
    };
    owners.dedup();
    owners
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing;
    use fencepost_model::Token;

    fn first_violation(property: &str) -> Violation {
        testing::judgement().of(property).expect("the test run judges this property").violations()[0].clone()
    }

    #[test]
    fn a_very_short_overlap_is_not_rounded_to_zero() {
        let mut evidence = first_violation(property_name::EXCLUSIVE_BELIEF).evidence;
        let Evidence::Overlap { from, until, .. } = &mut evidence else { panic!("{evidence:?}") };
        *until = Some(*from + Span(200_000));
        let sentence = overlap_sentence(property_name::EXCLUSIVE_BELIEF, &evidence, &testing::roster());
        assert!(sentence.ends_with("for less than 1 ms (at 9.431s)"), "{sentence}");
    }

    #[test]
    fn the_same_overlap_is_told_by_its_property() {
        let (roster, overlap) = (testing::roster(), &first_violation(property_name::EXCLUSIVE_BELIEF));
        assert_eq!(
            violation(property_name::EXCLUSIVE_BELIEF, overlap, &roster),
            "c1 and c2 both thought that they held `orders` for 0.469s (9.431s to 9.900s)"
        );
        assert_eq!(
            violation(property_name::EXCLUSIVE_GRANT, overlap, &roster),
            "`orders` was granted to c1 and to c2 at the same time for 0.469s (9.431s to 9.900s)"
        );
    }

    #[test]
    fn a_late_write_is_told_with_how_late_it_was() {
        let (roster, inversion) = (testing::roster(), &first_violation(property_name::EXCLUSIVE_EFFECT));
        assert_eq!(
            violation(property_name::EXCLUSIVE_EFFECT, inversion, &roster),
            "a write of c1 (turn #1) was accepted 0.975s after c2 (turn #2), a newer holder of `orders`, had \
             read or written"
        );
    }

    #[test]
    fn a_second_token_of_one_tenure_reads_differently_from_an_older_token() {
        let (roster, some) = (testing::roster(), first_violation(property_name::EXCLUSIVE_BELIEF));
        let text_of = |before: u32| {
            let evidence = Evidence::Token {
                lock: LockId(0),
                tenure: TenureId(5),
                owner: OwnerId(1),
                token: Token(1),
                before: TenureId(before),
                before_token: Token(4),
            };
            violation(property_name::FENCING, &Violation { evidence, ..some.clone() }, &roster)
        };
        assert_eq!(text_of(3), "c2 got token 1 for turn #5 of `orders`, but turn #3 before it had token 4");
        assert_eq!(text_of(5), "c2 got two tokens, 4 and 1, for turn #5 of `orders`");
    }

    #[test]
    fn foreign_text_stays_in_its_line() {
        let text = finding(&Finding::Panicked(format!("a\nb\u{1b}[31m{}", "c".repeat(500))));
        assert!(!text.contains(['\n', '\u{1b}']), "{text}");
        assert!(text.chars().count() < 230, "{text}");
    }
}
