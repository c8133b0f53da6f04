//! The search leaves out the margins that nobody reads, and `replay` takes the runs that it has stored.

use crate::support::TempProject;
use fencepost_sweep::Harm;
use fencepost_sweep::store::{StoredMargin, StoredSweep};

const COMPARE: &str = "compare redis --lease 2s";

fn margins(project: &TempProject, folder: &str, harm: Harm) -> Vec<(String, StoredMargin)> {
    let searches = StoredSweep::open(&project.path(folder)).unwrap().searches().unwrap();
    let all = searches.into_iter().flat_map(|search| {
        let name = format!("{}/{}", search.scenario, search.variant);
        search.margins.into_iter().map(move |margin| (name.clone(), margin))
    });
    all.filter(|(_, margin)| margin.harm() == harm).collect()
}

#[test]
#[ignore = "needs the gate"]
fn a_margin_that_was_not_attacked_has_no_safe_size_and_changes_no_floor() {
    let project = TempProject::new();
    project.run(COMPARE).expect(0, &[]);
    project.run(&format!("{COMPARE} --out whole")).expect(0, &[]);
    let of_pause = |folder| {
        let mut all = margins(&project, folder, Harm::Exclusion).into_iter();
        all.find(|(name, _)| name == "job-pause/redis-fenced").unwrap().1
    };
    let (brief, whole) = (of_pause("reports/latest"), of_pause("whole"));
    assert!(brief.approximate && brief.safe.is_none() && brief.breaks.is_some(), "{brief:?}");
    assert!(!whole.approximate && whole.safe.is_some(), "{whole:?}");
    assert_eq!(project.read("reports/latest/lock.toml"), project.read("whole/lock.toml"));
}

#[test]
#[ignore = "needs the gate"]
fn replay_takes_the_stored_run_unless_its_scenario_was_edited() {
    let project = TempProject::new();
    project.run(&format!("{COMPARE} --workload repeatable --out job")).expect(0, &[]);
    let (scenario, stored) =
        ("job/scenarios/job-pause.toml", "job/stories/job-pause.redis@two-holders/plan.json");
    // No search would find this plan.
    let mut plan: serde_json::Value = serde_json::from_str(&project.read(stored)).unwrap();
    plan["case"]["seed"] = 777_777.into();
    project.write(stored, plan.to_string());
    let replay = || project.run(&format!("replay {scenario}/redis@two-holders --plan")).stdout;
    assert!(replay().contains("777777"));
    super::edit(&project, scenario, "ttl = \"2s\"", "ttl = \"3s\"");
    let searched = replay();
    assert!(searched.contains("\"3s\"") && !searched.contains("777777"), "{searched}");
}
