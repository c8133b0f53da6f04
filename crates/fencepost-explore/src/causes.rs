//! Finds the faults that a story has to show, by running its plan without them.

use fencepost_model::{Instant, Plan};
use fencepost_sim::{FaultOutcome, RunResult, Runtime};
use fencepost_sweep::{Catalogue, FaultRole, StandingKind, run_guarded, severity};

/// The steps of the simulator that all further runs may take together.
const STEPS: u64 = 300_000;
/// The number of faults that count as causes if they cannot be examined. More would bury the story.
const UNEXAMINED: usize = 4;

/// The first violation of each property.
type Firsts = Vec<(&'static str, StandingKind, Instant)>;

fn firsts(run: &RunResult) -> Firsts {
    let reports = run.judgement.properties.iter();
    let all = reports.filter_map(|report| Some((report.property, report.verdict.violations().first()?)));
    all.map(|(property, it)| (property, StandingKind::of(&it.standing), it.at)).collect()
}

/// The role of each planned fault in the worst violation and in broken promises. Empty if nothing broke. A real
/// system is not run again.
pub(crate) fn fault_roles(
    catalogue: &Catalogue,
    plan: &Plan,
    run: &RunResult,
    runtime: Runtime,
) -> Vec<FaultRole> {
    let all = firsts(run);
    let worst = all.iter().min_by_key(|(property, ..)| severity(property, false));

    let told: Firsts =
        all.iter().filter(|it| Some(*it) == worst || it.1 == StandingKind::Inside).cloned().collect();
    let [Some(told_until), Some(until)] = [&told, &all].map(|it| it.iter().map(|(.., at)| *at).max()) else {
        return Vec::new();
    };
    let role = |outcome: &FaultOutcome| match outcome {
        FaultOutcome::Fired { at, .. } if *at <= told_until => FaultRole::Cause,
        FaultOutcome::Fired { at, .. } if *at <= until => FaultRole::Incidental,
        _ => FaultRole::Idle,
    };
    let roles: Vec<FaultRole> = run.fault_outcomes.iter().map(role).collect();
    let mut suspects = Vec::from_iter((0..roles.len()).filter(|index| roles[*index] == FaultRole::Cause));
    suspects.sort_by_key(|index| match run.fault_outcomes[*index] {
        FaultOutcome::Fired { at, .. } => at,
        _ => Instant::NEVER,
    });
    let runs_left = if catalogue.is_real(&plan.variant.lock) { 0 } else { STEPS / run.steps.max(1_000) };
    let mut removal = Removal { catalogue, plan, runtime, told, roles, runs_left };
    removal.examine(&suspects);
    removal.roles
}

struct Removal<'a> {
    catalogue: &'a Catalogue,
    plan: &'a Plan,
    runtime: Runtime,
    /// The violations to explain, with their times in the run that has only the remaining causes.
    told: Firsts,
    roles: Vec<FaultRole>,
    runs_left: u64,
}

impl Removal<'_> {
    /// Removes these faults together, or else each half of them, the earlier one first.
    fn examine(&mut self, group: &[usize]) {
        if self.runs_left == 0 || group.is_empty() {
            return self.assign(&group[..group.len().saturating_sub(UNEXAMINED)], FaultRole::Incidental);
        }
        self.runs_left -= 1;
        match self.without(group) {
            Some(same) if same == self.told => self.assign(group, FaultRole::Idle),
            Some(moved) => {
                self.told = moved;
                self.assign(group, FaultRole::Incidental);
            }
            None if group.len() == 1 => {}
            None => group.chunks(group.len().div_ceil(2)).for_each(|half| self.examine(half)),
        }
    }

    fn assign(&mut self, group: &[usize], role: FaultRole) {
        group.iter().for_each(|index| self.roles[*index] = role);
    }

    /// The violations in a run with all other causes; `None` if one of them is gone.
    fn without(&self, group: &[usize]) -> Option<Firsts> {
        let stays = |index: &usize| self.roles[*index] == FaultRole::Cause && !group.contains(index);
        let faults =
            (0..self.roles.len()).filter(stays).map(|index| self.plan.faults[index].clone()).collect();
        let all = firsts(
            &run_guarded(self.catalogue, &Plan { faults, ..self.plan.clone() }, self.runtime, false).ok()?,
        );
        self.told
            .iter()
            .map(|told| all.iter().find(|it| (it.0, &it.1) == (told.0, &told.1)).cloned())
            .collect()
    }
}
