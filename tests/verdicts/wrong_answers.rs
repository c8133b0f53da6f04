//! Tests of situations for which fencepost once gave a wrong answer.

use crate::support::{parse_scenario, run_plan};
use fencepost_model::property_name::NO_LOST_UPDATE;

/// A leader that keeps working after failing to renew loses an update, even if the outage ends before the
/// work does.
#[test]
fn a_leader_that_cannot_renew_and_goes_on_working_does_damage() {
    let loses_update = |obeys: bool| {
        let text = format!(
            "title = 'Cut off'\nlength = '30s'\n[clients]\ncount = 2\n\
             [workload]\nhold = '12s'\nextend-every = '500ms'\nobeys-deadline = {obeys}\n\
             [variant.lease]\nlock = 'redis'\nsettings = {{ ttl = '2s', command-timeout = '300ms' }}\n\
             [[fault]]\non = {{ event = 'acquired', after = '1s' }}\n\
             partition = {{ who = 'holder', from = 'store', hold = '6s' }}"
        );
        let run = run_plan(&parse_scenario("cut", &text).plan("lease", 0));
        run.judgement.of(NO_LOST_UPDATE).is_some_and(|verdict| verdict.is_violated())
    };
    assert!(loses_update(false));
    assert!(!loses_update(true));
}
