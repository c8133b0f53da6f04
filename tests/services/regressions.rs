//! Tests that a regression of `verify` means the same in every command.

use fencepost::model::{Fault, Plan, Standing, StopFlag};
use fencepost::sim::Runtime;
use fencepost::{Catalogue, ScenarioIndex};
use fencepost_sweep::run_guarded;
use fencepost_verify::{BrokenPromise, Effort, SearchLimits, Subject, Verifier};

fn first_finding(catalogue: &Catalogue, lock: &str) -> BrokenPromise {
    let subjects = Subject::resolve(catalogue, &ScenarioIndex::built_in(catalogue), lock).unwrap();
    let verifier = Verifier::new(catalogue, &subjects[0], Runtime::best());
    let limits = SearchLimits { effort: Some(Effort::DEFAULT), partition: None, jobs: None };
    let tally = verifier.search(limits, &|tally, _| tally.broken_count() > 0).unwrap();
    verifier.broken_promises(&tally, &StopFlag::new()).unwrap().remove(0)
}

fn is_blamed(catalogue: &Catalogue, plan: &Plan, property: &str) -> bool {
    let run = run_guarded(catalogue, plan, Runtime::best(), false).unwrap();
    run.judgement.of(property).unwrap().violations().iter().any(|it| it.standing == Standing::Inside)
}

#[test]
#[ignore = "needs the gate"]
fn a_kept_regression_blames_the_lock_and_has_no_needless_fault() {
    for catalogue in [
        fencepost::catalogue().with("mine", super::template::system().tolerating_wipe()),
        fencepost::catalogue().with("mine", super::redis_crate::failed_extend()),
    ] {
        let BrokenPromise { property, text, .. } = first_finding(&catalogue, "mine");
        let text = text.unwrap();
        let scenario = fencepost::scenario::parse("kept", "kept.toml", &text, &catalogue.vocabulary());
        let scenario = scenario.ok().unwrap();
        let plan = scenario.plan("mine", 0);
        assert!(is_blamed(&catalogue, &plan, property), "{text}");
        // Only a broken promise can fail the file.
        assert!(scenario.expect.may_violate("mine", property), "{text}");
        for (index, fault) in plan.faults.iter().enumerate() {
            let mut fewer = plan.clone();
            fewer.faults.remove(index);
            assert!(!is_blamed(&catalogue, &fewer, property), "fault {index} is needless: {text}");
            if let Fault::Partition { who, split: fencepost::model::Split::Between(others), .. } = &fault.what
            {
                assert!(
                    who == others || who.members().iter().all(|it| !others.members().contains(it)),
                    "{text}"
                );
            }
        }
    }
}

#[test]
fn a_promised_property_fails_a_planted_bug_only_within_the_assumptions() {
    let project = crate::support::TempProject::new();
    let scenario = |defects: &str, fault: &str| {
        format!(
            "title = 'A regression'\nseeds = 3\nlength = '3s'\nclients.count = 2\nworkload.hold = '500ms'\n\
             [variant.mine]\nlock = 'redis'\nsettings.ttl = '1s'\ndefects = [{defects}]\n\
             [[fault]]\n{fault}\n\
             [expect]\npromised = ['ownership']\n\
             may-break = ['ownership', 'exclusive-grant', 'exclusive-belief', 'exclusive-effect', 'no-lost-update', 'truthful']"
        )
    };
    let late_release = "message = { kind = 'release', nth = 1, delay = '800ms' }";
    project.write("bug.toml", scenario("'release-no-owner-check'", late_release));
    project.write("mended.toml", scenario("", late_release));
    project.run("run bug.toml").expect(1, &["ownership"]);
    project.run("run mended.toml").expect(0, &[]);
}
