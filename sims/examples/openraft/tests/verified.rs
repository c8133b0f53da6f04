//! Run these with `--release`.

use fencepost::sim::{RunOptions, run};
use fencepost::{Exit, scenario::parse};
use openraft_lock::{LOCKS, system};

#[test]
fn verify_passes_the_lock_and_finds_each_planted_bug() {
    for (name, bug) in LOCKS {
        let result = fencepost::verify(name, system(bug)).run().unwrap();
        let expected = if bug.is_some() { Exit::Unexpected } else { Exit::AsExpected };
        assert_eq!(result.exit, expected, "{}", result.message);
    }
}

#[test]
fn two_hundred_seeds_repeat_on_one_thread_and_on_two() {
    let catalogue = fencepost::catalogue().with("openraft", system(None));
    let scenario =
        parse("faults", "faults.toml", include_str!("../faults.toml"), &catalogue.vocabulary()).unwrap();
    let digest = |seed| {
        let plan = scenario.plan("openraft", seed);
        run(&plan, &system(None), catalogue.workload(&plan.workload.name).unwrap(), RunOptions::default())
            .digest
    };
    let alone = Vec::from_iter((0..200).map(digest));
    let (first, second) = std::thread::scope(|scope| {
        let other = scope.spawn(|| Vec::from_iter((100..200).map(digest)));
        (Vec::from_iter((0..100).map(digest)), other.join().unwrap())
    });
    assert_eq!(alone, [first, second].concat());
    assert_eq!(std::collections::BTreeSet::from_iter(alone).len(), 200);
}
