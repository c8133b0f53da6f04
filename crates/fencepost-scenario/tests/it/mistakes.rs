//! The message for every kind of error in a scenario or advice file.
//!
//! The text files beside this one list invalid files and what their authors see. To add a case, write
//! its title, its file and a line `----`, and run the tests with `SNAPSHOTS=overwrite`.

use crate::vocabulary::vocabulary;
use crate::{advice, error_text, error_text_with, scenario, within};
use fencepost_model::{Fault, Plan, Target};
use fencepost_scenario::parse;
use snapbox::{Data, assert_data_eq};
use std::fmt::Write;
use std::path::Path;

#[track_caller]
fn check(cases: &str, text_of: impl Fn(&str) -> String) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it").join(cases);
    let known = std::fs::read_to_string(&path).expect("a list of cases");
    let mut cases = known.split("\n==== ");
    let mut now = cases.next().expect("a description").to_owned();
    for case in cases {
        let (title, case) = case.split_once('\n').expect("a title");
        let (file, _) = case.split_once("----\n").expect("a file that ends with ----");
        write!(now, "\n==== {title}\n{file}----\n{}\n", text_of(file).trim_end()).expect("a string");
    }
    assert_data_eq!(now, Data::read_from(&path, None).raw());
}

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
fn in_advice() {
    check("advice/mistakes.txt", advice::error_text);
    check("advice/wrong_figures.txt", advice::error_text);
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
