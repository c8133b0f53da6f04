use super::{ScenarioTexts, overview, result};
use crate::testing::plain;
use fencepost_model::property_name::{EXCLUSIVE_BELIEF, EXCLUSIVE_EFFECT, NO_LOST_UPDATE, PROGRESS};
use fencepost_scenario::FigureFloors;
use fencepost_sweep::{FaultTally, PropertyResult, PropertyTally, Row, RowStatus, RunCounts, Seeds};

/// A result of 50 runs, in which each listed property broke the given number of times.
fn row(variant: &str, broken: &[(&'static str, u64)]) -> Row {
    let property = |(property, broken): &(&'static str, u64)| PropertyTally {
        property,
        broken: *broken,
        first: Some(3),
        ..PropertyTally::default()
    };
    let mut tally = RunCounts::default();
    tally.runs = 50;
    tally.properties = broken.iter().map(property).collect();
    tally.faults = vec![FaultTally { word: "pause", fired: 70, not_fired: 2, not_offered: 0 }];
    Row {
        scenario: "pause-past-lease".to_owned(),
        variant: variant.to_owned(),
        lock: "redis".to_owned(),
        defects: Vec::new(),
        path: String::new(),
        called: "pause-past-lease".to_owned(),
        scenario_digest: 0,
        seeds: Seeds::first(50),
        declared: 50,
        here: 50,
        partition: None,
        status: RowStatus::Ok,
        opinions: broken.iter().map(|_| PropertyResult::Expected).collect(),
        sights: Vec::new(),
        unused: Vec::new(),
        floors: FigureFloors::new(),
        shortfalls: Vec::new(),
        tally,
    }
}

fn texts() -> ScenarioTexts {
    ScenarioTexts {
        id: "pause-past-lease".to_owned(),
        title: "A holder pauses past its lease".to_owned(),
        cure: "a fencing token".to_owned(),
    }
}

#[test]
fn a_scenario_is_a_line_with_its_worst_damage_and_its_cure() {
    let mut rows = [
        row("plain", &[(EXCLUSIVE_BELIEF, 50), (EXCLUSIVE_EFFECT, 48), (NO_LOST_UPDATE, 47)]),
        row("fenced", &[(EXCLUSIVE_BELIEF, 50)]),
    ];
    let text = plain(&(overview::header() + &overview::line(Some(&texts()), &rows)));
    let expected = "
What goes wrong                         Damage             What prevents it
A holder pauses past its lease          lost updates       a fencing token
";
    assert_eq!(format!("\n{text}"), expected);
    rows[1].status = RowStatus::Unexpected;
    let text = plain(&overview::line(Some(&texts()), &rows));
    assert!(text.ends_with("lost updates       UNEXPECTED\n"), "a cure that failed is not praised: {text}");
    rows[1].status = RowStatus::Deferred;
    let text = plain(&overview::line(Some(&texts()), &rows));
    assert!(text.ends_with("lost updates       needs more runs\n"), "{text}");
}

#[test]
fn a_lock_is_a_line_with_how_often_it_broke() {
    let line = |row: &Row| plain(&result::line(row, 6));
    let broken = [(EXCLUSIVE_BELIEF, 50), (NO_LOST_UPDATE, 47)];
    assert_eq!(line(&row("plain", &broken)), "  plain   lost updates in 47 of 50 runs\n");
    let overlap = row("fenced", &[(EXCLUSIVE_BELIEF, 49), (PROGRESS, 0)]);
    assert_eq!(line(&overlap), "  fenced  exclusion violated in 49 of 50 runs, no damage\n");
    let mut calm = row("calm", &[(PROGRESS, 0)]);
    assert_eq!(line(&calm), "  calm    nothing broke in 50 runs\n");
    calm.tally.faults.clear();
    assert_eq!(line(&calm), "  calm    nothing broke in 50 runs without faults\n");
    calm.status = RowStatus::Unclear;
    assert_eq!(line(&calm), "  calm    nothing broke in 50 runs without faults  UNCLEAR\n");
}
