//! External locks that are added to a scenario.

use crate::{scenario, vocabulary};
use fencepost_model::{Gate, SettingValue, Span};
use fencepost_scenario::{ExternalLock, Scenario};

const FILE: &str = r#"
title = "A pause"
[variant.plain]
lock = "redis"
settings = { ttl = "2s" }
[variant.fenced]
lock = "redis"
settings = { ttl = "2s", fencing = true, reserve = "100ms" }
gate = "token"
[variant.planted]
lock = "redis"
defects = ["blind-delete"]
settings = { ttl = "7s" }
[[fault]]
every = "5s"
pause = { who = "holder", hold = { min = "1s", max = "4s" } }
[expect.broken]
plain = ["exclusive-belief", "exclusive-effect"]
fenced = ["exclusive-belief"]
planted = ["ownership"]
"#;

fn external(like: Option<&str>) -> ExternalLock {
    ExternalLock {
        name: "mine".to_owned(),
        lock: "redis".to_owned(),
        like: like.map(str::to_owned),
        ..ExternalLock::default()
    }
}

fn with(external: &ExternalLock) -> Scenario {
    scenario(FILE).with_external_lock(external, &vocabulary()).unwrap_or_else(|mistakes| panic!("{mistakes}"))
}

fn error_text(external: &ExternalLock) -> String {
    match scenario(FILE).with_external_lock(external, &vocabulary()) {
        Ok(_) => panic!("this external lock was accepted: {external:?}"),
        Err(mistakes) => mistakes.render(false),
    }
}

fn span(scenario: &Scenario, setting: &str) -> Span {
    scenario.variant("mine").expect("the external lock was added").settings.span(setting)
}

#[test]
fn an_external_lock_inherits_what_defect_free_variants_share() {
    let scenario = with(&external(None));
    assert_eq!(span(&scenario, "ttl"), Span::from_secs(2), "all but the planted one say so");
    assert_eq!(span(&scenario, "reserve"), Span::ZERO, "they differ, so it has its default");
    let mine = scenario.variant("mine").expect("the external lock was added");
    assert_eq!((mine.gate, mine.defects.len()), (Gate::None, 0));
    assert!(!scenario.expect.may_violate("mine", "exclusive-belief"), "nothing is excused by itself");
}

#[test]
fn like_copies_the_settings_the_gate_and_the_allowed_violations() {
    let scenario = with(&external(Some("fenced")));
    let mine = scenario.variant("mine").expect("the external lock was added");
    assert_eq!(mine.gate, Gate::Token);
    assert_eq!(mine.settings.get("fencing"), Some(&SettingValue::Flag(true)));
    assert!(scenario.expect.may_violate("mine", "exclusive-belief"));
    assert!(!scenario.expect.may_violate("mine", "exclusive-effect"), "fenced may not");
    assert!(!scenario.expect.must_violate("mine", "exclusive-belief"), "a better lock is no failure");
}

#[test]
fn a_lenient_lock_may_break_what_any_defect_free_variant_may() {
    let scenario = with(&ExternalLock { lenient: true, ..external(None) });
    assert!(scenario.expect.may_violate("mine", "exclusive-effect"));
    assert!(!scenario.expect.may_violate("mine", "ownership"), "only the planted one breaks it");
}

#[test]
fn its_own_settings_override_inherited_ones() {
    let settings = vec![("ttl".to_owned(), "3s".to_owned()), ("fencing".to_owned(), "true".to_owned())];
    let broken = vec!["exclusive-belief".to_owned()];
    let scenario = with(&ExternalLock {
        settings,
        gate: Some("token-seq".to_owned()),
        broken,
        ..external(Some("plain"))
    });
    assert_eq!(span(&scenario, "ttl"), Span::from_secs(3));
    assert_eq!(scenario.variant("mine").expect("the external lock was added").gate, Gate::TokenSeq);
    assert!(scenario.expect.must_violate("mine", "exclusive-belief"));
}

/// Adding an external lock leaves the plans of the other variants unchanged, and it gets the same faults.
#[test]
fn the_others_stay_as_they_were() {
    let (before, after) = (scenario(FILE), with(&external(Some("fenced"))));
    for variant in before.own_variants() {
        assert_eq!(before.plan(&variant.name, 7), after.plan(&variant.name, 7), "{}", variant.name);
    }
    assert_eq!(after.own_variants().len(), 3);
    let (mine, fenced) = (after.plan("mine", 7), after.plan("fenced", 7));
    assert_eq!((mine.faults, mine.machines), (fenced.faults, fenced.machines), "it gets the same faults");
}

#[test]
fn clients_and_owners_can_be_added_but_not_removed() {
    let scenario = scenario(FILE);
    assert_eq!(scenario.clients_and_owners(), (5, 1));
    let more = scenario.clone().with_clients(5, 3).expect("adding owners is allowed");
    assert_eq!(more.plan("plain", 0).clients[0].owners, ["c1.1", "c1.2", "c1.3"]);
    assert!(scenario.with_clients(4, 3).is_none());
}

#[test]
fn clients_keep_their_names_when_more_are_added() {
    let named = scenario(&format!("{FILE}\n[clients]\nnames = [\"c1\", \"c5\"]\n"));
    let plan = named.with_clients(3, 1).expect("adding clients is allowed").plan("plain", 0);
    assert_eq!(
        plan.clients.iter().map(|client| client.name.as_str()).collect::<Vec<_>>(),
        ["c1", "c2", "c5"]
    );
}

#[test]
fn invalid_external_locks_get_the_same_errors_as_files() {
    let unknown_setting =
        ExternalLock { settings: vec![("tll".to_owned(), "2s".to_owned())], ..external(None) };
    assert!(error_text(&unknown_setting).contains("did you mean `ttl`?"), "{}", error_text(&unknown_setting));
    for (external, fragment) in [
        (
            ExternalLock { settings: vec![("ttl".to_owned(), "soon".to_owned())], ..external(None) },
            "--> the guest `mine`",
        ),
        (
            ExternalLock { like: Some("fencd".to_owned()), ..external(None) },
            "`plain`, `fenced` and `planted`",
        ),
        (ExternalLock { lock: "rdis".to_owned(), ..external(None) }, "did you mean `redis`?"),
        (ExternalLock { name: "plain".to_owned(), ..external(None) }, "two variants are called `plain`"),
        (ExternalLock { name: "a b".to_owned(), ..external(None) }, "not a valid variant name"),
        (ExternalLock { lock: "none".to_owned(), ..external(Some("fenced")) }, "hands out none"),
        (ExternalLock { gate: Some("tokens".to_owned()), ..external(None) }, "unknown gate `tokens`"),
        (
            ExternalLock { may_break: vec!["exclusive".to_owned()], ..external(None) },
            "unknown property `exclusive`",
        ),
        (ExternalLock { broken: vec!["fencing".to_owned()], ..external(None) }, "does not offer `fencing`"),
        (ExternalLock { broken: vec!["well-behaved".to_owned()], ..external(None) }, "has no defect"),
    ] {
        assert!(error_text(&external).contains(fragment), "{fragment}: {}", error_text(&external));
    }
}
