//! The message for every kind of error in a scenario.

use crate::listed_mistakes::check;
use crate::vocabulary::vocabulary;
use crate::{error_text, error_text_with, scenario, within};
use fencepost_model::{Fault, Plan, Target};
use fencepost_scenario::parse;

#[test]
fn in_scenarios() {
    for part in
        ["expect", "faults", "keys", "placings", "quantiles", "transport", "values", "variants", "workload"]
    {
        check(&format!("mistakes/{part}.txt"), error_text);
    }
    check("mistakes/outside_claims.txt", |text| error_text_with(text, &within::words()));
}

#[test]
fn colour_is_asked_for() {
    let parsed = parse("t", "t.toml", "title = 1", &vocabulary());
    let Err(mistakes) = parsed else { panic!("accepted") };
    assert_eq!(mistakes.len(), 2);
    assert!(mistakes.render(true).contains('\u{1b}'));
    assert!(!mistakes.render(false).contains('\u{1b}'));
    assert_eq!(mistakes.render(false).matches("--> t.toml:1:").count(), 2);
}

/// The provider is a valid target if any variant has one.
#[test]
fn a_provider_that_nobody_has() {
    let file = |provider: &str| {
        format!(
            "title = \"t\"\n[variant.redis]\n{provider}\n[[fault]]\nat = \"1s\"\npause = {{ who = \"provider\", hold = \"1s\" }}\n"
        )
    };
    assert!(error_text(&file("")).contains("unknown target `provider`"));
    let (with, beside) = ("provider = \"none\"", "provider = \"none\"\n[variant.other]\nlock = \"redis\"");
    for fine in [with, beside] {
        let scenario = scenario(&file(fine));
        let is_lacking = |plan: &Plan| matches!(&plan.faults[0].what, Fault::Pause { who: Target::Lacking(name), .. } if name == "provider");
        assert!(!is_lacking(&scenario.plan("redis", 0)));
        assert!(fine == with || is_lacking(&scenario.plan("other", 0)));
    }
}
