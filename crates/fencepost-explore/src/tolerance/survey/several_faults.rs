//! Candidates with more than one fault.

use super::Surveyor;
use crate::tolerance::candidate::Candidate;
use crate::tolerance::faults::{MOST_FAULTS, duration, is_crash, origin, size_of};
use crate::tolerance::runner::{Purpose, Runner};
use crate::tolerance::strike::by_involvement;
use fencepost_model::{Instant, Placement, PlannedFault, Span};
use std::collections::BTreeSet;

/// The share of the time until a lock expires for which a repeated fault lasts, in millionths. The next expiry may come
/// sooner, for example after a quicker election.
const BEFORE_EXPIRY: u64 = 900_000;

impl Surveyor<'_, '_> {
    /// Adds one fault after another, as long as no damage is done: so that they add up, and after each later event.
    pub(super) fn several_faults(&mut self) -> Result<(), String> {
        let mut seen = BTreeSet::new();
        let is_new = |it: &&Candidate| {
            let size = it.faults.last().and_then(|fault| size_of(&fault.what));
            it.aim.is_some() && seen.insert((self.effects_of(it), it.key().world, size))
        };
        let first = Vec::from_iter(self.survey.watched.iter().map(|(it, _)| it).filter(is_new).cloned());
        let Some(mut count) = first.first().map(|it| it.faults.len()) else { return Ok(()) };
        let mut repeated = [first.clone(), self.before_expiry(&first)].concat();
        let (mut spread, mut overlapping) = (first.clone(), first);
        for _ in 1..MOST_FAULTS {
            if self.has_damage() {
                break;
            }
            let leads = self.leads(|it| it.aim.is_some() && it.faults.len() == count);
            let leads = Vec::from_iter(leads.into_iter().map(|(lead, _)| lead));
            let has_room = |it: &Candidate| !self.with_another(it, &Placement::At(Span::LONGEST)).is_empty();
            let leads = Vec::from_iter(leads.into_iter().filter(has_room));
            self.runner.run(&leads, Purpose::Watch)?;
            let later = self.affordable(leads.iter().flat_map(|lead| self.followed(lead)).collect());
            spread = self.affordable(spread.iter().filter_map(|it| self.spread(it)).collect());
            repeated = self.affordable(repeated.iter().filter_map(|it| self.repeated(it, false)).collect());
            overlapping =
                self.affordable(overlapping.iter().filter_map(|it| self.repeated(it, true)).collect());
            let all = spread.iter().chain(&repeated).chain(&overlapping).chain(&later);
            self.judge(all.map(|candidate| (candidate.clone(), None)).collect())?;
            count += 1;
        }
        Ok(())
    }

    /// The faults that end shortly before they cost a holder its lock. A new leader starts the lease again, so several of
    /// them may keep the lock from its rivals for longer than a larger fault does.
    fn before_expiry(&self, watched: &[Candidate]) -> Vec<Candidate> {
        let shortened = |candidate: &Candidate| {
            let (fault, course) =
                (candidate.faults.last()?, self.runner.known(candidate)?.courses.last()?.as_ref()?);
            let size = course.until_expiry?.millionths(BEFORE_EXPIRY);
            let (least, _) = self.range_of(candidate, fault);
            let is_wanted = self.runner.has_failover && (Span(least)..duration(&fault.what)).contains(&size);
            is_wanted.then(|| self.runner.resized(candidate, fault.what.kind(), size.0))
        };
        watched.iter().filter_map(shortened).collect()
    }

    /// The candidate with each further fault that can begin together with its last.
    fn followed_at_once(&self, candidate: &Candidate) -> Vec<Candidate> {
        candidate.faults.last().map_or(Vec::new(), |last| self.with_another(candidate, &last.place))
    }

    /// The candidate with a further fault at the same moment, of another kind or on another target.
    fn spread(&self, candidate: &Candidate) -> Option<Candidate> {
        self.followed_at_once(candidate).into_iter().find(|it| !repeats_a_fault(it))
    }

    /// The candidate with its last fault once more, as soon as that has ended, or as soon as the scenario repeats it.
    fn repeated(&self, candidate: &Candidate, overlaps: bool) -> Option<Candidate> {
        let last = candidate.faults.last()?;
        let is_same = |it: &Candidate| it.faults.last().is_some_and(|added| added.what == last.what);
        let (lasts, gap) = (duration(&last.what), self.runner.faults.written.get(&origin(last))?.gap);
        let after = match overlaps {
            true => Some(gap).filter(|gap| *gap < lasts)?,
            // A crash needs a victim that is running again, and a pause has to begin before the last one ends.
            false if is_crash(last.what.kind()) => lasts + Span(1),
            false => lasts.saturating_sub(Span(1)),
        };
        if lasts == Span::ZERO {
            return self.followed_at_once(candidate).into_iter().find(is_same);
        }
        let began = candidate.began? + after;
        let choices = self.with_another(candidate, &Placement::At(began.since(Instant::START)));
        Some(Candidate { began: Some(began), ..choices.into_iter().find(is_same)? })
    }

    /// The lead with a further fault at its last one, and just after each event that follows that.
    fn followed(&self, lead: &Candidate) -> Vec<Candidate> {
        let course = self.runner.known(lead).and_then(|outcome| outcome.courses.last()?.as_ref());
        let Some(course) = course else { return Vec::new() };
        let mut all = self.followed_at_once(lead);
        for (nth, (_, time)) in course.events.iter().enumerate() {
            let place = Placement::At(course.began.since(Instant::START) + *time + Span(1));
            let choices = self.with_another(lead, &place);
            all.extend(choices.iter().cycle().nth(nth).cloned());
        }
        all
    }

    /// The candidate with each further fault that the scenario allows at this place. Targets that have not been struck
    /// come first, and among those the ones that take part in the tenure.
    fn with_another(&self, candidate: &Candidate, place: &Placement) -> Vec<Candidate> {
        let Runner { faults, target, .. } = &*self.runner;
        let (Some(tenure), Some(last)) = (self.tenure_of(candidate), candidate.faults.last()) else {
            return Vec::new();
        };
        let mut choices = Vec::new();
        for group in faults.groups.iter().filter(|group| !group[0].parts_holder) {
            let (near, far) = by_involvement(group, tenure);
            for ranged in near.into_iter().chain(far) {
                let (least, most) = ranged.range(self.sizes);
                let is_alike = ranged.largest.what.kind() == last.what.kind();
                let size = self.runner.size(candidate, last.what.kind()).filter(|_| is_alike).unwrap_or(most);
                choices.push(PlannedFault { place: place.clone(), ..ranged.sized(size.clamp(least, most)) });
            }
        }
        choices.retain(|fault| faults.allows(fault, &candidate.faults, target.lease()));
        let is_repeat =
            |fault: &PlannedFault| candidate.faults.iter().any(|it| it.what.target() == fault.what.target());
        let is_like_last = |fault: &PlannedFault| {
            fencepost_sweep::signed_size(&fault.what) == fencepost_sweep::signed_size(&last.what)
        };
        choices.sort_by_key(|fault| (!is_like_last(fault), is_repeat(fault)));
        choices.into_iter().map(|fault| candidate.with_another(fault)).collect()
    }
}

/// Whether a target meets the same kind of fault twice.
fn repeats_a_fault(candidate: &Candidate) -> bool {
    let key = |fault: &PlannedFault| (fault.what.kind(), fault.what.target().cloned());
    candidate.faults.split_last().is_some_and(|(last, others)| others.iter().any(|it| key(it) == key(last)))
}
