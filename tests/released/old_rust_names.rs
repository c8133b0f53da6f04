//! The old Rust names that are more than an alias behave as they did.

#![expect(deprecated, reason = "the old names have to be deprecated")]

use fencepost::check::{EventSource, Findings, Property, Scene, Teller};
use fencepost::model::{Cast, Datum, Event};
use fencepost::stores::kv::{Answer, Command, Keyspace, Script};

#[test]
fn a_property_that_hears_clients_gets_calls_and_owner_events() {
    struct OfClients;
    impl Property for OfClients {
        fn name(&self) -> &'static str {
            "of-clients"
        }
        fn hears(&self, teller: Teller, _: &Cast) -> bool {
            teller == Teller::Client
        }
        fn observe(&mut self, _: &Event, _: &Scene, _: &mut Findings) {}
    }
    let cast = fencepost::sim::cast_of(&crate::support::plan_of_case("pause-past-lease/plain@0"));
    let sources = [EventSource::Call, EventSource::Owner, EventSource::Store];
    assert_eq!(sources.map(|source| OfClients.subscribes_to(source, &cast)), [true, true, false]);
}

#[test]
fn the_old_workloads_are_the_ones_of_their_names() {
    use fencepost::workloads::{Counter, Nested, Register};
    let catalogue = [Register, Counter, Nested]
        .into_iter()
        .fold(fencepost::Catalogue::new(), fencepost::Catalogue::with_workload);
    assert_eq!(
        catalogue.workloads().map(|it| it.name).collect::<Vec<_>>(),
        ["register", "counter", "nested"]
    );
}

#[test]
fn the_old_scripts_count_holds() {
    let (mut keys, key, value, lives) = (Keyspace::default(), || "orders".into(), Datum::Opaque(1), None);
    let mut run = |script| keys.execute(&Command::Eval(script), 0);
    assert_eq!(run(Script::TakeOrTell { key: key(), value, lives, counter: None }), Answer::Ok);
    let other = Script::TakeOrTell { key: key(), value: Datum::Opaque(2), lives, counter: None };
    assert_eq!(run(other), Answer::Lives(None));
    assert_eq!(run(Script::TakeOnceMore { key: key(), value, lives }), Answer::Integer(2));
    assert_eq!(
        run(Script::GiveBack { key: key(), value, holds: 2, lives, channel: None }),
        Answer::Integer(0)
    );
}
