//! Reads the keys `offers`, `poll` and `lock-delay` of a system file.

use crate::file::{FileMistake, SystemFile, Text, find_all, mistake};
use fencepost_model::{ClientProfile, LeaseTime, Offer, Span};

const USUAL_POLL: LeaseTime = LeaseTime { leases: 0, plus: Span::from_secs(1) };
const MAX_TIME: Span = Span::from_secs(3_600);
const MAX_LEASES: u64 = 10;

pub(crate) fn read(file: &SystemFile) -> Result<ClientProfile, FileMistake> {
    let known = Vec::from_iter(Offer::ALL.iter().map(|(offer, ..)| *offer));
    let profile = ClientProfile {
        offers: find_all(&file.offers, &known, Offer::word, "offer")?,
        poll: file.poll.as_ref().map_or(Ok(USUAL_POLL), time)?,
        lock_delay: file.lock_delay.as_ref().map_or(Ok(LeaseTime::default()), time)?,
        is_strict: file.is_strict,
    };
    match file
        .offers
        .iter()
        .find(|it| it.get_ref() == Offer::SecondAcquire.word() && profile.offers(Offer::Reentry))
    {
        Some(word) => Err(mistake(
            word,
            "this contradicts `reentry`",
            "keep `reentry` only if each acquire needs a release",
        )),
        None => Ok(profile),
    }
}

/// Reads a sum of times and of the word `lease`.
fn time(text: &Text) -> Result<LeaseTime, FileMistake> {
    let add = |sum: LeaseTime, term: &str| match term.trim() {
        "lease" => Some(LeaseTime { leases: sum.leases + 1, ..sum }),
        time => Some(LeaseTime { plus: sum.plus + time.parse().ok()?, ..sum }),
    };
    let sum = text.get_ref().split('+').try_fold(LeaseTime::default(), add);
    sum.filter(|it| it.plus <= MAX_TIME && it.leases <= MAX_LEASES).ok_or_else(|| {
        let message = format!("this is no time of at most an hour and {MAX_LEASES} leases");
        mistake(text, message, r#"write it like `"2s"`, `"lease"` or `"lease + 15s"`"#)
    })
}
