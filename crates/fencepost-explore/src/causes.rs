//! Finds the faults that a story has to show, by running its plan without them.

use fencepost_model::{Instant, Plan};
use fencepost_sim::{FaultOutcome, RunResult, Runtime};
use fencepost_sweep::{Catalogue, FaultRole, StandingKind, run_guarded, severity};

/// The steps of the simulator that all further runs may take together.
const STEPS: u64 = 300_000;
/// The number of faults that count as causes if they cannot be examined. More would bury the story.
const UNEXAMINED: usize = 4;

/// The first violation of each property.
type Firsts = Vec<First>;
type First = (&'static str, StandingKind, Instant);

fn firsts(run: &RunResult) -> Firsts {
    let reports = run.judgement.properties.iter();
    let all = reports.filter_map(|report| Some((report.property, report.verdict.violations().first()?)));
    all.map(|(property, it)| (property, StandingKind::of(&it.standing), it.at)).collect()
}

/// The roles of a plan's faults, in their order.
#[derive(Default)]
pub(crate) struct FaultRoles {
    pub roles: Vec<FaultRole>,
    /// The number of runs that it took to tell them.
    pub runs: u64,
}

/// The role of each planned fault in the worst violation and in broken promises. Empty if nothing broke. A real
/// system is not run again.
pub(crate) fn fault_roles(
    catalogue: &Catalogue,
    plan: &Plan,
    run: &RunResult,
    runtime: Runtime,
) -> Vec<FaultRole> {
    let most_runs = if catalogue.is_real(&plan.variant.lock) { 0 } else { STEPS / run.steps.max(1_000) };
    let rerun = |plan: Plan| run_guarded(catalogue, &plan, runtime, false).ok();
    roles_in(plan, run, None, most_runs, &rerun).roles
}

/// Like [`fault_roles`], but only for the violation of `property` if one is named.
pub(crate) fn roles_in(
    plan: &Plan,
    run: &RunResult,
    property: Option<&str>,
    most_runs: u64,
    rerun: &dyn Fn(Plan) -> Option<RunResult>,
) -> FaultRoles {
    let all = firsts(run);
    let worst = all.iter().min_by_key(|(property, ..)| severity(property, false));
    let is_told = |first: &&First| match property {
        Some(property) => first.0 == property,
        None => Some(*first) == worst || first.1 == StandingKind::Inside,
    };
    let told: Firsts = all.iter().filter(is_told).cloned().collect();
    let [Some(told_until), Some(until)] = [&told, &all].map(|it| it.iter().map(|(.., at)| *at).max()) else {
        return FaultRoles::default();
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
    let mut removal = Removal { plan, rerun, told, roles, runs_left: most_runs };
    removal.examine(&suspects);
    removal.examine_again(&suspects);
    FaultRoles { runs: most_runs - removal.runs_left, roles: removal.roles }
}

struct Removal<'a> {
    plan: &'a Plan,
    rerun: &'a dyn Fn(Plan) -> Option<RunResult>,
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

    /// A fault can be needed only as long as a later one is there. So the causes are examined until none goes.
    fn examine_again(&mut self, suspects: &[usize]) {
        let mut before = suspects.len();
        loop {
            let causes = Vec::from_iter(
                suspects.iter().copied().filter(|index| self.roles[*index] == FaultRole::Cause),
            );
            if causes.len() == before || causes.len() < 2 {
                return;
            }
            before = causes.len();
            causes.iter().for_each(|index| self.examine(&[*index]));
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
        let all = firsts(&(self.rerun)(Plan { faults, ..self.plan.clone() })?);
        self.told
            .iter()
            .map(|told| all.iter().find(|it| (it.0, &it.1) == (told.0, &told.1)).cloned())
            .collect()
    }
}
