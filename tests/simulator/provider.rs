//! Tests the outside provider, which takes no part in transactions. The lock grants every acquire
//! immediately.

use crate::support::{Run, ScriptedClient, ScriptedRun};
use fencepost_catalogue::trivial;
use fencepost_model::{Access, EventKind, Gate, ResourceEvent, Site, property_name};

fn with_provider(gate: Gate) -> ScriptedRun {
    ScriptedRun::with(trivial::none(), "").variant(&format!("provider = '{}'", gate.word()))
}

/// Builds a run whose client reads the resource, charges the payment provider, writes and commits. It logs
/// each result.
fn one_client() -> ScriptedRun {
    with_provider(Gate::None).client("c1", async |me| {
        let guard = me.must_acquire().await;
        me.log(format!("read {:?}", guard.read().await));
        me.log(format!("charged {:?}", guard.charge(0).await));
        me.log(format!("wrote {:?}", guard.write(0).await));
        me.log(format!("committed {:?}", guard.commit().await));
    })
}

/// Every accepted operation, with its sequence number within the tenure.
fn accepted_operations(run: &Run) -> Vec<(Access, u32)> {
    let of = |kind: &EventKind| match kind {
        EventKind::Resource(ResourceEvent::Decided { access, sequence, accepted: true, .. }) => {
            Some((*access, *sequence))
        }
        _ => None,
    };
    run.select_events(of).into_iter().map(|(_, done)| done).collect()
}

/// A tenure numbers its operations at the resource and at the external provider in one sequence.
#[test]
fn the_provider_does_a_job_between_read_and_write() {
    let charge = Access::Charge { job: 0, number: 1 };
    let run = one_client().run();
    let read = Access::Read { version: 0 };
    assert_eq!(
        accepted_operations(&run),
        [(read, 1), (charge, 2), (Access::Write { parent: 0, version: 1 }, 3)]
    );
    let run = one_client().variant("commit = 'before-release'").run();
    let (write, commit) = (Access::Stage { parent: 0, version: 1 }, Access::Commit { parent: 0, version: 1 });
    assert_eq!(accepted_operations(&run), [(read, 1), (charge, 2), (write, 3), (commit, 4)]);
}

/// Killing the owner rolls back its transaction, but not the charge at the external provider.
#[test]
fn a_rollback_does_not_undo_a_charge() {
    let builder = |fault: &str| one_client().variant("commit = 'before-release'").fault(fault);
    let killed =
        builder("at-point = { kind = 'deliver', message = 'write-reply' }\nkill = { who = 'c1' }").run();
    let kinds: Vec<&str> = accepted_operations(&killed).iter().map(|(access, _)| access.word()).collect();
    assert_eq!(kinds, ["read", "charge", "write"]);
    let calm = builder("at = '0s'\npause = { who = 'c1', hold = '1ms' }").run();
    assert_eq!(accepted_operations(&calm).last().map(|(access, _)| access.word()), Some("commit"));
}

#[test]
fn an_unavailable_provider_does_not_delay_the_resource() {
    let fault = "at = '0s'\npause = { who = 'provider', hold = '500ms' }";
    let run = one_client().fault(fault).run();

    let (read, charged) = (run.time_of("c1: read Ok(0)").0, run.time_of("c1: charged Ok(())").0);
    assert!(read < 100_000_000 && charged > 500_000_000);
    let cut = "at = '0s'\npartition = { who = 'provider', hold = '30s' }";
    let run = one_client().fault(cut).run();
    assert!(run.has_line("c1: read Ok(0)") && run.has_line("c1: charged Err(Unknown)"));
}

/// A delayed charge causes a violation that is located at the provider, not at the resource.
#[test]
fn a_late_charge_is_a_violation_at_the_provider() {
    let late = "message = { kind = 'charge', nth = 1, delay = '3s' }";
    let charge = async |me: ScriptedClient| {
        let guard = me.must_acquire().await;
        me.log(format!("charged {:?}", guard.charge(0).await));
    };
    let builder = |gate| {
        let builder = with_provider(gate).set("workload.resource-timeout = '9s'").fault(late);
        builder.client("c1", charge).client_after("1s", "c2", charge)
    };
    let (unchecked, keyed) = (builder(Gate::None).run(), builder(Gate::OncePerKey).run());
    assert!(keyed.time_of("c1: charged Ok(())") > keyed.time_of("c2: charged Ok(())"), "both get a reply");
    for property in [property_name::EXCLUSIVE_EFFECT, property_name::NO_LOST_UPDATE] {
        assert_eq!(unchecked.violations(property)[0].evidence.site(), Site::Provider);
        assert_eq!(keyed.violations(property), []);
    }
}
