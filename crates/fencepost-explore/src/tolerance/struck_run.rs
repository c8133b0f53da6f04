//! Records a run with its faults, so that the end of the work, further faults and the rival can be aimed at its steps.
//!
//! A holder that cannot renew works until its deadline. No run without a fault gets there.

use super::candidate::Candidate;
use super::ends::kinds_in;
use super::recipe::{Recipe, Work};
use super::runner::Runner;
use super::starts::Turn;
use super::tenure::Tenure;
use fencepost_model::{Distribution, Span};
use std::rc::Rc;
use std::sync::Arc;

/// The time by which the work ends before the holder would be stopped. A drift moves the two a little against each other.
const BEFORE_STOP: Span = Span::from_micros(200);

pub(super) struct StruckRun {
    /// Its faults, in a world whose latecomer is aimed at it.
    pub candidate: Candidate,
    /// The tenure that they have struck, with the steps that it has now.
    pub tenure: Rc<Tenure>,
    /// The work that ends just before the holder is stopped; `None` if it is not, or the scenario has no such work.
    longest_work: Option<Span>,
}

impl StruckRun {
    /// Records the lead, which strikes `calm`. If its holder is stopped, the work is shortened to end just before that.
    /// `None` if that client does not get the lock.
    pub fn record(
        runner: &mut Runner<'_>,
        calm: &Tenure,
        lead: &Candidate,
    ) -> Result<Option<StruckRun>, String> {
        let Some(whole) = StruckRun::as_it_is(runner, calm, lead)? else { return Ok(None) };
        let Some(work) = whole.longest_work else { return Ok(Some(whole)) };
        let mut world =
            whole.candidate.world.changed(|plan| plan.workload.hold = Distribution::constant(work));
        world.recipe = world.recipe.map(|recipe| Recipe { work: Work::BeforeTimer(work), ..recipe });
        StruckRun::as_it_is(runner, calm, &lead.in_world(world))
    }

    fn as_it_is(
        runner: &mut Runner<'_>,
        calm: &Tenure,
        lead: &Candidate,
    ) -> Result<Option<StruckRun>, String> {
        let run = runner.record(lead)?;
        let struck_at = lead.began.unwrap_or_default();
        let is_struck = |turn: &Turn| turn.client(&run) == calm.client && struck_at <= turn.released;
        let Some(turn) = Turn::all_in(&run).into_iter().find(is_struck) else { return Ok(None) };

        let mut world = lead.world.changed(|_| ());
        if let Some(latecomer) = world.latecomer {
            world = world.with_latecomer(latecomer.aimed_at(&run, turn));
        }
        let candidate = lead.in_world(world);
        let tenure = Rc::new(Tenure {
            fixed: calm.fixed.clone(),
            starts: turn.starts(&run),
            usual: kinds_in(&run).collect(),
            shape: calm.shape,
            ..Tenure::of(&runner.faults, runner.target.lease(), &candidate.world, &run, &turn)
        });
        runner.further_by_world.insert(Arc::as_ptr(&candidate.world), tenure.clone());

        let hold = &runner.stage.written.workload.hold;
        let until_stop = turn.stopped.zip(tenure.work_begins()).map(|(stop, begin)| stop.since(begin));
        let work = until_stop.map(|time| time.saturating_sub(BEFORE_STOP));
        let longest_work = work.filter(|work| (hold.min()..hold.max()).contains(work));
        Ok(Some(StruckRun { candidate, tenure, longest_work }))
    }
}
